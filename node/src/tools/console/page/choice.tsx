// A drop-down list.
interface ChoiceProps<Value extends string> {
  readonly label: string;
  readonly options: Readonly<Partial<Record<Value, string>>>;
  readonly value: Value;
  readonly onChange: (value: Value) => void;
}

export function Choice<Value extends string>(props: ChoiceProps<Value>) {
  const { label, options, value, onChange } = props;
  return (
    <select
      aria-label={label}
      value={value}
      onChange={({ currentTarget }) => onChange(currentTarget.value as Value)} // a key of `options`
    >
      {Object.entries<string | undefined>(options).map(([one, text]) => (
        <option value={one}>{text}</option>
      ))}
    </select>
  );
}
