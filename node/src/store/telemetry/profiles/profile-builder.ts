// Builds a profile in pprof format: stack samples with deduplicated strings, functions and
// locations.
import type { Runtime } from 'node:inspector';
import { shortPlace } from '../../../foundation/platform/index.ts';
import {
  Function,
  Label,
  Location,
  Mapping,
  Profile,
  Sample,
} from '../../../foundation/wire/gen/profile.ts';
import { sourceLineOf } from './line-map.ts';

/** A sample type and its unit, such as `['cpu', 'nanoseconds']`. */
export type Measure = readonly [type: string, unit: string];

/** A node in the call tree. */
export interface CallNode {
  readonly callFrame: Runtime.CallFrame;
  readonly children: Iterable<CallNode>;
  /** The function's self values, by line where V8 reports one. */
  readonly own: Iterable<OwnValues>;
}

export interface OwnValues {
  /** 1-based. Undefined means the function's first line. */
  readonly line: number | undefined;
  /** One value per measure. */
  readonly values: number[];
}

export class ProfileBuilder {
  private readonly texts = new Map([['', 0]]);
  private readonly functions = new Map<string, Function>();
  private readonly locations = new Map<string, Location>();
  private readonly samples: Sample[] = [];

  /** Adds all stacks under `root`, which represents the thread and is not itself a frame. */
  addThread(name: string, root: CallNode): void {
    const label = [Label.create({ key: this.text('thread'), str: this.text(name) })];
    for (const child of root.children) this.addStacks(child, [], label);
  }

  build(measures: readonly Measure[], rest: Partial<Profile>): Profile {
    const sampleType = measures.map((measure) => this.measure(measure));
    const mapping = Mapping.create({
      id: 1n,
      filename: this.text('binnacle'),
      // Tells pprof that no binary is needed for symbolization.
      hasFunctions: true,
      hasFilenames: true,
      hasLineNumbers: true,
    });
    return Profile.create({
      ...rest,
      sampleType,
      mapping: [mapping],
      sample: this.samples,
      location: [...this.locations.values()],
      function: [...this.functions.values()],
      stringTable: [...this.texts.keys()],
    });
  }

  measure([type, unit]: Measure) {
    return { type: this.text(type), unit: this.text(unit) };
  }

  /** @param callers the calling locations, nearest first */
  private addStacks(node: CallNode, callers: number[], label: Label[]): void {
    for (const { line, values } of node.own) {
      const locationId = [this.location(node.callFrame, line), ...callers];
      this.samples.push({ locationId, value: values, label });
    }
    const stack = [this.location(node.callFrame, undefined), ...callers];
    for (const child of node.children) this.addStacks(child, stack, label);
  }

  private location(frame: Runtime.CallFrame, line: number | undefined): number {
    const functionId = this.function(frame);
    const ran = line ?? firstLine(frame);
    const found = entry(this.locations, `${functionId}:${ran}`, (id) =>
      Location.create({
        id,
        mappingId: 1,
        line: [{ functionId, line: sourceLineOf(frame.url, ran).line }],
      }),
    );
    return Number(found.id);
  }

  private function(frame: Runtime.CallFrame): number {
    const { functionName, url, columnNumber } = frame;
    const startLine = firstLine(frame);
    const key = `${url}:${startLine}:${columnNumber}:${functionName}`;
    const found = entry(this.functions, key, (id) => {
      const name = functionName || '(anonymous)';
      const source = sourceLineOf(url, startLine);
      return Function.create({
        id,
        // pprof merges functions by name, and methods of different classes often share one.
        name: this.text(url === '' ? name : `${name} ${shortPlace(source.file, source.line)}`),
        systemName: this.text(name),
        filename: this.text(source.file),
        startLine: source.line,
      });
    });
    return Number(found.id);
  }

  private text(text: string): number {
    const known = this.texts.get(text);
    if (known !== undefined) return known;
    this.texts.set(text, this.texts.size);
    return this.texts.size - 1;
  }
}

/** V8's line numbers are 0-based, with -1 for code that has none. */
const firstLine = ({ lineNumber }: Runtime.CallFrame): number => lineNumber + 1;

/** IDs start at 1 and follow insertion order. */
function entry<T>(map: Map<string, T>, key: string, create: (id: bigint) => T): T {
  const known = map.get(key);
  if (known !== undefined) return known;
  const created = create(BigInt(map.size + 1));
  map.set(key, created);
  return created;
}
