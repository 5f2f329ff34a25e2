// Renders usage by prefix as a treemap and a table.
import type { ComponentChildren } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import type { CountedPrefix, KeyText, PrefixSize } from '../messages.ts';
import { Choice } from './choice.tsx';
import { countText, keyLabel, sizeText } from './text.ts';
import { commonPrefix, squarified } from './treemap.ts';

const MAX_DRAWN = 150;
/** Approximate width of a label character in pixels, including margins. */
const CHARACTER_WIDTH = 8;

export type Figures = PrefixSize & Partial<CountedPrefix>;
type Measure = 'bytes' | 'historyBytes' | 'keys' | 'writes' | 'reads' | 'watchers';

interface UsageProps {
  /** Stripped from the displayed names. */
  readonly prefix: KeyText;
  readonly sizes: readonly Figures[];
  /** By the members, which also track what the console cannot count. */
  readonly isReported?: boolean;
  readonly hasRates?: boolean;
  readonly onOpen: (figures: Figures) => void;
  /** Explains the figures. */
  readonly children: ComponentChildren;
}

interface Row {
  readonly figures: Figures;
  readonly name: string;
  /** Of the chosen measure. */
  readonly amount: number;
}

function titlesOf({ isReported, hasRates }: UsageProps): Partial<Record<Measure, string>> {
  const unit = hasRates ? '/s' : '';
  if (!isReported) return { bytes: 'Size', keys: 'Keys', writes: 'Writes' };
  const activity = { writes: `Writes${unit}`, reads: `Reads${unit}`, watchers: 'Watchers' };
  return { bytes: 'Size', historyBytes: 'History', keys: 'Keys', ...activity };
}

function valueText(figures: Figures, measure: Measure): string {
  const value = figures[measure] ?? 0;
  if (measure === 'bytes' || measure === 'historyBytes') return sizeText(value);
  // Rates can be fractional.
  return Number.isInteger(value) || value >= 10
    ? countText(Math.round(value))
    : value.toPrecision(2);
}

function rowsOf({ sizes, prefix: from }: UsageProps, measure: Measure): Row[] {
  const byName = sizes.toSorted((a, b) => (a.prefix < b.prefix ? -1 : 1));
  const rows = byName.map((figures, i) => {
    const { prefix, isKey } = figures;
    // Opening such a folder shows a larger total than its own row.
    const hasParts = !isKey && byName[i + 1]?.prefix.startsWith(prefix);
    const named = `${keyLabel(prefix.slice(from.length) || prefix)}${hasParts ? ' (without its folders)' : ''}`;
    const name = prefix !== '' ? named : isKey ? 'keys without a slash' : 'all others';
    return { figures, name, amount: figures[measure] ?? 0 };
  });
  return rows.sort((a, b) => b.amount - a.amount);
}

const idOf = ({ figures }: Row): string => `${figures.isKey} ${figures.prefix}`;

export function UsageView(props: UsageProps) {
  const { sizes, isReported, onOpen, children } = props;
  const [measure, setMeasure] = useState<Measure>('bytes');
  if (sizes.every(({ keys, historyBytes = 0 }) => keys + historyBytes === 0))
    return (
      <p class="empty">
        There are no keys here. {!isReported && 'Earlier revisions can still take up space.'}
      </p>
    );
  const titles = titlesOf(props);
  const measures = Object.keys(titles) as Measure[]; // it has no other keys
  const rows = rowsOf(props, measure);
  const sum = rows.reduce((total, { amount }) => total + amount, 0);
  const drawn = rows.filter(({ amount }) => amount > 0).slice(0, MAX_DRAWN);
  return (
    <>
      <div class="bar">
        <Choice label="Treemap metric" options={titles} value={measure} onChange={setMeasure} />
        <span class="hint">{children}</span>
      </div>
      <Treemap {...props} rows={drawn} measure={measure} />
      <p class="hint">
        Warmer colors indicate more writes.
        {rows.length > drawn.length &&
          ` Only in the table: ${countText(rows.length - drawn.length)} more.`}
      </p>
      <div class="table">
        <table>
          <thead>
            <tr>
              {['Prefix', ...Object.values(titles), 'Share'].map((title) => (
                <th>{title}</th>
              ))}
            </tr>
          </thead>
          <tbody>
            {rows.map((row) => (
              <tr key={idOf(row)}>
                <td>
                  <button class="link" onClick={() => onOpen(row.figures)}>
                    {row.name}
                  </button>
                </td>
                {measures.map((one) => (
                  <td>{valueText(row.figures, one)}</td>
                ))}
                <td>{((100 * row.amount) / (sum || 1)).toFixed(1)} %</td>
              </tr>
            ))}
          </tbody>
        </table>
      </div>
    </>
  );
}

function Treemap({
  rows,
  measure,
  hasRates,
  onOpen,
}: UsageProps & { rows: Row[]; measure: Measure }) {
  const element = useRef<HTMLDivElement>(null);
  const [size, setSize] = useState({ width: 1, height: 1 });
  useEffect(() => {
    const observer = new ResizeObserver(([entry]) => setSize(entry!.contentRect));
    observer.observe(element.current!);
    return () => observer.disconnect();
  }, []);
  const bounds = { left: 0, top: 0, width: size.width, height: size.height };
  const rectangles = squarified(
    rows.map(({ amount }) => amount),
    bounds,
  );
  // Writes per second or, without rates, the average number of updates per key.
  const heats = rows.map(({ figures: { writes, keys } }) =>
    Math.log1p(hasRates ? writes : Math.max(0, writes / Math.max(1, keys) - 1)),
  );
  const hottest = Math.max(...heats) || 1;
  const shared = commonPrefix(
    rows.filter(({ figures }) => figures.prefix && !figures.isKey).map(({ name }) => name),
  );
  return (
    <div class="map" ref={element}>
      {rows.map((row, i) => {
        const { left, top, width, height } = rectangles[i]!; // one rectangle per row
        const label = row.name.startsWith(shared) ? row.name.slice(shared.length) : row.name;
        const value = valueText(row.figures, measure);
        const style = {
          inset: `${top}px auto auto ${left}px`,
          width: `${width}px`,
          height: `${height}px`,
          padding: width < 20 || height < 16 ? '0' : '',
          '--heat': `${Math.round((100 * heats[i]!) / hottest)}%`,
        };
        return (
          <button
            key={idOf(row)}
            class="field"
            title={`${row.name}\n${value}`}
            style={style}
            onClick={() => onOpen(row.figures)}
          >
            {width > 50 && height > 20 && (
              <bdi>{label.length * CHARACTER_WIDTH < width ? label : lastPart(label)}</bdi>
            )}
            {width > 50 && height > 40 && <small>{value}</small>}
          </button>
        );
      })}
    </div>
  );
}

const lastPart = (name: string): string => /[^/]+\/?$/.exec(name)?.[0] ?? name;
