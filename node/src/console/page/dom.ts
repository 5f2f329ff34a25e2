// DOM helpers. None of them accepts HTML, so keys and values are always rendered as text.

export type Child = Node | string | false | undefined;

export function make<Tag extends keyof HTMLElementTagNameMap>(
  tag: Tag,
  properties: Partial<Omit<HTMLElementTagNameMap[Tag], 'innerHTML' | 'outerHTML'>> = {},
  ...children: readonly Child[]
): HTMLElementTagNameMap[Tag] {
  const element = Object.assign(document.createElement(tag), properties);
  element.append(...shown(children));
  return element;
}

export function fill(element: Element, ...children: readonly Child[]): void {
  element.replaceChildren(...shown(children));
}

const shown = (children: readonly Child[]): (Node | string)[] =>
  children.filter((child) => child !== false && child !== undefined);

export function button(
  text: string,
  onclick: () => void,
  properties: Partial<HTMLButtonElement> = {},
): HTMLButtonElement {
  return make('button', { type: 'button', onclick, ...properties }, text);
}

/** Builds a `select` element. */
export function choice<const Value extends string>(
  options: Readonly<Record<Value, string>>,
  ariaLabel: string,
  onChoice: (value: Value) => void = () => undefined,
): HTMLSelectElement {
  const select = make('select', { ariaLabel });
  for (const [value, text] of Object.entries<string>(options))
    select.append(make('option', { value }, text));
  // The option values are the record's keys.
  select.onchange = () => onChoice(select.value as Value);
  return select;
}

/** Debounces `work`. */
export function debounced(work: () => void, delayMs: number): () => void {
  let timer = 0;
  return () => {
    clearTimeout(timer);
    timer = window.setTimeout(work, delayMs);
  };
}
