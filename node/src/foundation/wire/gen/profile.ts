// Generated from proto/profile.proto by proto/generate.ts. Do not edit.
import type { Codec } from '../codec.ts';
import { bigVarintSize, delimitedSize, stringSize, varintSize } from '../writer.ts';

export interface Profile {
  sampleType: ValueType[];
  sample: Sample[];
  mapping: Mapping[];
  location: Location[];
  function: Function[];
  stringTable: string[];
  timeNanos: bigint;
  durationNanos: number;
  periodType: ValueType | undefined;
  period: number;
}

export const Profile: Codec<Profile> = {
  name: 'perftools.profiles.Profile',
  create(init) {
    const m: Profile = { sampleType: [], sample: [], mapping: [], location: [], function: [], stringTable: [], timeNanos: 0n, durationNanos: 0, periodType: undefined, period: 0 };
    return init === undefined ? m : Object.assign(m, init);
  },
  sizeOf(m) {
    let n = 0;
    for (const v of m.sampleType) n += 1 + delimitedSize(ValueType.sizeOf(v));
    for (const v of m.sample) n += 1 + delimitedSize(Sample.sizeOf(v));
    for (const v of m.mapping) n += 1 + delimitedSize(Mapping.sizeOf(v));
    for (const v of m.location) n += 1 + delimitedSize(Location.sizeOf(v));
    for (const v of m.function) n += 1 + delimitedSize(Function.sizeOf(v));
    for (const v of m.stringTable) n += 1 + stringSize(v);
    if (m.timeNanos !== 0n) n += 1 + bigVarintSize(m.timeNanos);
    if (m.durationNanos !== 0) n += 1 + varintSize(m.durationNanos);
    if (m.periodType !== undefined) n += 1 + delimitedSize(ValueType.sizeOf(m.periodType));
    if (m.period !== 0) n += 1 + varintSize(m.period);
    return n;
  },
  write(m, w) {
    for (const v of m.sampleType) {
      w.varint(10);
      w.varint(ValueType.sizeOf(v));
      ValueType.write(v, w);
    }
    for (const v of m.sample) {
      w.varint(18);
      w.varint(Sample.sizeOf(v));
      Sample.write(v, w);
    }
    for (const v of m.mapping) {
      w.varint(26);
      w.varint(Mapping.sizeOf(v));
      Mapping.write(v, w);
    }
    for (const v of m.location) {
      w.varint(34);
      w.varint(Location.sizeOf(v));
      Location.write(v, w);
    }
    for (const v of m.function) {
      w.varint(42);
      w.varint(Function.sizeOf(v));
      Function.write(v, w);
    }
    for (const v of m.stringTable) {
      w.varint(50);
      w.string(v);
    }
    if (m.timeNanos !== 0n) {
      w.varint(72);
      w.bigVarint(m.timeNanos);
    }
    if (m.durationNanos !== 0) {
      w.varint(80);
      w.varint(m.durationNanos);
    }
    if (m.periodType !== undefined) {
      w.varint(90);
      w.varint(ValueType.sizeOf(m.periodType));
      ValueType.write(m.periodType, w);
    }
    if (m.period !== 0) {
      w.varint(96);
      w.varint(m.period);
    }
  },
  read(r, end) {
    const sampleType_: ValueType[] = [];
    const sample_: Sample[] = [];
    const mapping_: Mapping[] = [];
    const location_: Location[] = [];
    const function_: Function[] = [];
    const stringTable_: string[] = [];
    let timeNanos_: bigint = 0n;
    let durationNanos_: number = 0;
    let periodType_: ValueType | undefined = undefined;
    let period_: number = 0;
    while (r.position < end) {
      const tag = r.tag();
      switch (tag) {
        case 10: {
          const last = r.end();
          sampleType_.push(ValueType.read(r, last));
          break;
        }
        case 18: {
          const last = r.end();
          sample_.push(Sample.read(r, last));
          break;
        }
        case 26: {
          const last = r.end();
          mapping_.push(Mapping.read(r, last));
          break;
        }
        case 34: {
          const last = r.end();
          location_.push(Location.read(r, last));
          break;
        }
        case 42: {
          const last = r.end();
          function_.push(Function.read(r, last));
          break;
        }
        case 50:
          stringTable_.push(r.string());
          break;
        case 72:
          timeNanos_ = r.int64Big();
          break;
        case 80:
          durationNanos_ = r.int64();
          break;
        case 90: {
          const last = r.end();
          periodType_ = ValueType.read(r, last, periodType_);
          break;
        }
        case 96:
          period_ = r.int64();
          break;
        default:
          r.skip(tag);
      }
    }
    if (r.position !== end) r.fail('field runs past its message');
    return { sampleType: sampleType_, sample: sample_, mapping: mapping_, location: location_, function: function_, stringTable: stringTable_, timeNanos: timeNanos_, durationNanos: durationNanos_, periodType: periodType_, period: period_ };
  },
};

export interface ValueType {
  type: number;
  unit: number;
}

export const ValueType: Codec<ValueType> = {
  name: 'perftools.profiles.ValueType',
  create(init) {
    const m: ValueType = { type: 0, unit: 0 };
    return init === undefined ? m : Object.assign(m, init);
  },
  sizeOf(m) {
    let n = 0;
    if (m.type !== 0) n += 1 + varintSize(m.type);
    if (m.unit !== 0) n += 1 + varintSize(m.unit);
    return n;
  },
  write(m, w) {
    if (m.type !== 0) {
      w.varint(8);
      w.varint(m.type);
    }
    if (m.unit !== 0) {
      w.varint(16);
      w.varint(m.unit);
    }
  },
  read(r, end, before) {
    let type_: number = 0;
    let unit_: number = 0;
    if (before !== undefined) {
      type_ = before.type;
      unit_ = before.unit;
    }
    while (r.position < end) {
      const tag = r.tag();
      switch (tag) {
        case 8:
          type_ = r.int64();
          break;
        case 16:
          unit_ = r.int64();
          break;
        default:
          r.skip(tag);
      }
    }
    if (r.position !== end) r.fail('field runs past its message');
    return { type: type_, unit: unit_ };
  },
};

export interface Sample {
  locationId: number[];
  value: number[];
  label: Label[];
}

export const Sample: Codec<Sample> = {
  name: 'perftools.profiles.Sample',
  create(init) {
    const m: Sample = { locationId: [], value: [], label: [] };
    return init === undefined ? m : Object.assign(m, init);
  },
  sizeOf(m) {
    let n = 0;
    if (m.locationId.length !== 0) {
      let p = 0;
      for (const v of m.locationId) p += varintSize(v);
      n += 1 + delimitedSize(p);
    }
    if (m.value.length !== 0) {
      let p = 0;
      for (const v of m.value) p += varintSize(v);
      n += 1 + delimitedSize(p);
    }
    for (const v of m.label) n += 1 + delimitedSize(Label.sizeOf(v));
    return n;
  },
  write(m, w) {
    if (m.locationId.length !== 0) {
      let p = 0;
      for (const v of m.locationId) p += varintSize(v);
      w.varint(10);
      w.varint(p);
      for (const v of m.locationId) w.varint(v);
    }
    if (m.value.length !== 0) {
      let p = 0;
      for (const v of m.value) p += varintSize(v);
      w.varint(18);
      w.varint(p);
      for (const v of m.value) w.varint(v);
    }
    for (const v of m.label) {
      w.varint(26);
      w.varint(Label.sizeOf(v));
      Label.write(v, w);
    }
  },
  read(r, end) {
    const locationId_: number[] = [];
    const value_: number[] = [];
    const label_: Label[] = [];
    while (r.position < end) {
      const tag = r.tag();
      switch (tag) {
        case 8:
          locationId_.push(r.uint64());
          break;
        case 10: {
          const last = r.end();
          while (r.position < last) locationId_.push(r.uint64());
          if (r.position !== last) r.fail('packed field runs past its end');
          break;
        }
        case 16:
          value_.push(r.int64());
          break;
        case 18: {
          const last = r.end();
          while (r.position < last) value_.push(r.int64());
          if (r.position !== last) r.fail('packed field runs past its end');
          break;
        }
        case 26: {
          const last = r.end();
          label_.push(Label.read(r, last));
          break;
        }
        default:
          r.skip(tag);
      }
    }
    if (r.position !== end) r.fail('field runs past its message');
    return { locationId: locationId_, value: value_, label: label_ };
  },
};

export interface Label {
  key: number;
  str: number;
}

export const Label: Codec<Label> = {
  name: 'perftools.profiles.Label',
  create(init) {
    const m: Label = { key: 0, str: 0 };
    return init === undefined ? m : Object.assign(m, init);
  },
  sizeOf(m) {
    let n = 0;
    if (m.key !== 0) n += 1 + varintSize(m.key);
    if (m.str !== 0) n += 1 + varintSize(m.str);
    return n;
  },
  write(m, w) {
    if (m.key !== 0) {
      w.varint(8);
      w.varint(m.key);
    }
    if (m.str !== 0) {
      w.varint(16);
      w.varint(m.str);
    }
  },
  read(r, end) {
    let key_: number = 0;
    let str_: number = 0;
    while (r.position < end) {
      const tag = r.tag();
      switch (tag) {
        case 8:
          key_ = r.int64();
          break;
        case 16:
          str_ = r.int64();
          break;
        default:
          r.skip(tag);
      }
    }
    if (r.position !== end) r.fail('field runs past its message');
    return { key: key_, str: str_ };
  },
};

export interface Mapping {
  id: bigint;
  filename: number;
  hasFunctions: boolean;
  hasFilenames: boolean;
  hasLineNumbers: boolean;
}

export const Mapping: Codec<Mapping> = {
  name: 'perftools.profiles.Mapping',
  create(init) {
    const m: Mapping = { id: 0n, filename: 0, hasFunctions: false, hasFilenames: false, hasLineNumbers: false };
    return init === undefined ? m : Object.assign(m, init);
  },
  sizeOf(m) {
    let n = 0;
    if (m.id !== 0n) n += 1 + bigVarintSize(m.id);
    if (m.filename !== 0) n += 1 + varintSize(m.filename);
    if (m.hasFunctions !== false) n += 1 + 1;
    if (m.hasFilenames !== false) n += 1 + 1;
    if (m.hasLineNumbers !== false) n += 1 + 1;
    return n;
  },
  write(m, w) {
    if (m.id !== 0n) {
      w.varint(8);
      w.bigVarint(m.id);
    }
    if (m.filename !== 0) {
      w.varint(40);
      w.varint(m.filename);
    }
    if (m.hasFunctions !== false) {
      w.varint(56);
      w.bool(m.hasFunctions);
    }
    if (m.hasFilenames !== false) {
      w.varint(64);
      w.bool(m.hasFilenames);
    }
    if (m.hasLineNumbers !== false) {
      w.varint(72);
      w.bool(m.hasLineNumbers);
    }
  },
  read(r, end) {
    let id_: bigint = 0n;
    let filename_: number = 0;
    let hasFunctions_: boolean = false;
    let hasFilenames_: boolean = false;
    let hasLineNumbers_: boolean = false;
    while (r.position < end) {
      const tag = r.tag();
      switch (tag) {
        case 8:
          id_ = r.uint64Big();
          break;
        case 40:
          filename_ = r.int64();
          break;
        case 56:
          hasFunctions_ = r.bool();
          break;
        case 64:
          hasFilenames_ = r.bool();
          break;
        case 72:
          hasLineNumbers_ = r.bool();
          break;
        default:
          r.skip(tag);
      }
    }
    if (r.position !== end) r.fail('field runs past its message');
    return { id: id_, filename: filename_, hasFunctions: hasFunctions_, hasFilenames: hasFilenames_, hasLineNumbers: hasLineNumbers_ };
  },
};

export interface Location {
  id: bigint;
  mappingId: number;
  line: Line[];
}

export const Location: Codec<Location> = {
  name: 'perftools.profiles.Location',
  create(init) {
    const m: Location = { id: 0n, mappingId: 0, line: [] };
    return init === undefined ? m : Object.assign(m, init);
  },
  sizeOf(m) {
    let n = 0;
    if (m.id !== 0n) n += 1 + bigVarintSize(m.id);
    if (m.mappingId !== 0) n += 1 + varintSize(m.mappingId);
    for (const v of m.line) n += 1 + delimitedSize(Line.sizeOf(v));
    return n;
  },
  write(m, w) {
    if (m.id !== 0n) {
      w.varint(8);
      w.bigVarint(m.id);
    }
    if (m.mappingId !== 0) {
      w.varint(16);
      w.varint(m.mappingId);
    }
    for (const v of m.line) {
      w.varint(34);
      w.varint(Line.sizeOf(v));
      Line.write(v, w);
    }
  },
  read(r, end) {
    let id_: bigint = 0n;
    let mappingId_: number = 0;
    const line_: Line[] = [];
    while (r.position < end) {
      const tag = r.tag();
      switch (tag) {
        case 8:
          id_ = r.uint64Big();
          break;
        case 16:
          mappingId_ = r.uint64();
          break;
        case 34: {
          const last = r.end();
          line_.push(Line.read(r, last));
          break;
        }
        default:
          r.skip(tag);
      }
    }
    if (r.position !== end) r.fail('field runs past its message');
    return { id: id_, mappingId: mappingId_, line: line_ };
  },
};

export interface Line {
  functionId: number;
  line: number;
}

export const Line: Codec<Line> = {
  name: 'perftools.profiles.Line',
  create(init) {
    const m: Line = { functionId: 0, line: 0 };
    return init === undefined ? m : Object.assign(m, init);
  },
  sizeOf(m) {
    let n = 0;
    if (m.functionId !== 0) n += 1 + varintSize(m.functionId);
    if (m.line !== 0) n += 1 + varintSize(m.line);
    return n;
  },
  write(m, w) {
    if (m.functionId !== 0) {
      w.varint(8);
      w.varint(m.functionId);
    }
    if (m.line !== 0) {
      w.varint(16);
      w.varint(m.line);
    }
  },
  read(r, end) {
    let functionId_: number = 0;
    let line_: number = 0;
    while (r.position < end) {
      const tag = r.tag();
      switch (tag) {
        case 8:
          functionId_ = r.uint64();
          break;
        case 16:
          line_ = r.int64();
          break;
        default:
          r.skip(tag);
      }
    }
    if (r.position !== end) r.fail('field runs past its message');
    return { functionId: functionId_, line: line_ };
  },
};

export interface Function {
  id: bigint;
  name: number;
  systemName: number;
  filename: number;
  startLine: number;
}

export const Function: Codec<Function> = {
  name: 'perftools.profiles.Function',
  create(init) {
    const m: Function = { id: 0n, name: 0, systemName: 0, filename: 0, startLine: 0 };
    return init === undefined ? m : Object.assign(m, init);
  },
  sizeOf(m) {
    let n = 0;
    if (m.id !== 0n) n += 1 + bigVarintSize(m.id);
    if (m.name !== 0) n += 1 + varintSize(m.name);
    if (m.systemName !== 0) n += 1 + varintSize(m.systemName);
    if (m.filename !== 0) n += 1 + varintSize(m.filename);
    if (m.startLine !== 0) n += 1 + varintSize(m.startLine);
    return n;
  },
  write(m, w) {
    if (m.id !== 0n) {
      w.varint(8);
      w.bigVarint(m.id);
    }
    if (m.name !== 0) {
      w.varint(16);
      w.varint(m.name);
    }
    if (m.systemName !== 0) {
      w.varint(24);
      w.varint(m.systemName);
    }
    if (m.filename !== 0) {
      w.varint(32);
      w.varint(m.filename);
    }
    if (m.startLine !== 0) {
      w.varint(40);
      w.varint(m.startLine);
    }
  },
  read(r, end) {
    let id_: bigint = 0n;
    let name_: number = 0;
    let systemName_: number = 0;
    let filename_: number = 0;
    let startLine_: number = 0;
    while (r.position < end) {
      const tag = r.tag();
      switch (tag) {
        case 8:
          id_ = r.uint64Big();
          break;
        case 16:
          name_ = r.int64();
          break;
        case 24:
          systemName_ = r.int64();
          break;
        case 32:
          filename_ = r.int64();
          break;
        case 40:
          startLine_ = r.int64();
          break;
        default:
          r.skip(tag);
      }
    }
    if (r.position !== end) r.fail('field runs past its message');
    return { id: id_, name: name_, systemName: systemName_, filename: filename_, startLine: startLine_ };
  },
};

