// Generated from proto/otlp_trace.proto by proto/generate.ts. Do not edit.
import { EMPTY_BYTES } from '../../base/text.ts';
import type { Codec } from '../codec.ts';
import { bigVarintSize, delimitedSize, stringSize, varintSize } from '../writer.ts';

export interface ExportTraceServiceRequest {
  resourceSpans: ResourceSpans[];
}

export const ExportTraceServiceRequest: Codec<ExportTraceServiceRequest> = {
  name: 'opentelemetry.proto.trace.v1.ExportTraceServiceRequest',
  create(init) {
    const m: ExportTraceServiceRequest = { resourceSpans: [] };
    return init === undefined ? m : Object.assign(m, init);
  },
  sizeOf(m) {
    let n = 0;
    for (const v of m.resourceSpans) n += 1 + delimitedSize(ResourceSpans.sizeOf(v));
    return n;
  },
  write(m, w) {
    for (const v of m.resourceSpans) {
      w.varint(10);
      w.varint(ResourceSpans.sizeOf(v));
      ResourceSpans.write(v, w);
    }
  },
  read(r, end) {
    const resourceSpans_: ResourceSpans[] = [];
    while (r.position < end) {
      const tag = r.tag();
      switch (tag) {
        case 10: {
          const last = r.end();
          resourceSpans_.push(ResourceSpans.read(r, last));
          break;
        }
        default:
          r.skip(tag);
      }
    }
    if (r.position !== end) r.fail('field runs past its message');
    return { resourceSpans: resourceSpans_ };
  },
};

export interface ExportTraceServiceResponse {
  partialSuccess: ExportTracePartialSuccess | undefined;
}

export const ExportTraceServiceResponse: Codec<ExportTraceServiceResponse> = {
  name: 'opentelemetry.proto.trace.v1.ExportTraceServiceResponse',
  create(init) {
    const m: ExportTraceServiceResponse = { partialSuccess: undefined };
    return init === undefined ? m : Object.assign(m, init);
  },
  sizeOf(m) {
    let n = 0;
    if (m.partialSuccess !== undefined) n += 1 + delimitedSize(ExportTracePartialSuccess.sizeOf(m.partialSuccess));
    return n;
  },
  write(m, w) {
    if (m.partialSuccess !== undefined) {
      w.varint(10);
      w.varint(ExportTracePartialSuccess.sizeOf(m.partialSuccess));
      ExportTracePartialSuccess.write(m.partialSuccess, w);
    }
  },
  read(r, end) {
    let partialSuccess_: ExportTracePartialSuccess | undefined = undefined;
    while (r.position < end) {
      const tag = r.tag();
      switch (tag) {
        case 10: {
          const last = r.end();
          partialSuccess_ = ExportTracePartialSuccess.read(r, last, partialSuccess_);
          break;
        }
        default:
          r.skip(tag);
      }
    }
    if (r.position !== end) r.fail('field runs past its message');
    return { partialSuccess: partialSuccess_ };
  },
};

export interface ExportTracePartialSuccess {
  rejectedSpans: number;
  errorMessage: string;
}

export const ExportTracePartialSuccess: Codec<ExportTracePartialSuccess> = {
  name: 'opentelemetry.proto.trace.v1.ExportTracePartialSuccess',
  create(init) {
    const m: ExportTracePartialSuccess = { rejectedSpans: 0, errorMessage: '' };
    return init === undefined ? m : Object.assign(m, init);
  },
  sizeOf(m) {
    let n = 0;
    if (m.rejectedSpans !== 0) n += 1 + varintSize(m.rejectedSpans);
    if (m.errorMessage !== '') n += 1 + stringSize(m.errorMessage);
    return n;
  },
  write(m, w) {
    if (m.rejectedSpans !== 0) {
      w.varint(8);
      w.varint(m.rejectedSpans);
    }
    if (m.errorMessage !== '') {
      w.varint(18);
      w.string(m.errorMessage);
    }
  },
  read(r, end, before) {
    let rejectedSpans_: number = 0;
    let errorMessage_: string = '';
    if (before !== undefined) {
      rejectedSpans_ = before.rejectedSpans;
      errorMessage_ = before.errorMessage;
    }
    while (r.position < end) {
      const tag = r.tag();
      switch (tag) {
        case 8:
          rejectedSpans_ = r.int64();
          break;
        case 18:
          errorMessage_ = r.string();
          break;
        default:
          r.skip(tag);
      }
    }
    if (r.position !== end) r.fail('field runs past its message');
    return { rejectedSpans: rejectedSpans_, errorMessage: errorMessage_ };
  },
};

export interface ResourceSpans {
  resource: Resource | undefined;
  scopeSpans: ScopeSpans[];
  schemaUrl: string;
}

export const ResourceSpans: Codec<ResourceSpans> = {
  name: 'opentelemetry.proto.trace.v1.ResourceSpans',
  create(init) {
    const m: ResourceSpans = { resource: undefined, scopeSpans: [], schemaUrl: '' };
    return init === undefined ? m : Object.assign(m, init);
  },
  sizeOf(m) {
    let n = 0;
    if (m.resource !== undefined) n += 1 + delimitedSize(Resource.sizeOf(m.resource));
    for (const v of m.scopeSpans) n += 1 + delimitedSize(ScopeSpans.sizeOf(v));
    if (m.schemaUrl !== '') n += 1 + stringSize(m.schemaUrl);
    return n;
  },
  write(m, w) {
    if (m.resource !== undefined) {
      w.varint(10);
      w.varint(Resource.sizeOf(m.resource));
      Resource.write(m.resource, w);
    }
    for (const v of m.scopeSpans) {
      w.varint(18);
      w.varint(ScopeSpans.sizeOf(v));
      ScopeSpans.write(v, w);
    }
    if (m.schemaUrl !== '') {
      w.varint(26);
      w.string(m.schemaUrl);
    }
  },
  read(r, end) {
    let resource_: Resource | undefined = undefined;
    const scopeSpans_: ScopeSpans[] = [];
    let schemaUrl_: string = '';
    while (r.position < end) {
      const tag = r.tag();
      switch (tag) {
        case 10: {
          const last = r.end();
          resource_ = Resource.read(r, last, resource_);
          break;
        }
        case 18: {
          const last = r.end();
          scopeSpans_.push(ScopeSpans.read(r, last));
          break;
        }
        case 26:
          schemaUrl_ = r.string();
          break;
        default:
          r.skip(tag);
      }
    }
    if (r.position !== end) r.fail('field runs past its message');
    return { resource: resource_, scopeSpans: scopeSpans_, schemaUrl: schemaUrl_ };
  },
};

export interface Resource {
  attributes: KeyValue[];
}

export const Resource: Codec<Resource> = {
  name: 'opentelemetry.proto.trace.v1.Resource',
  create(init) {
    const m: Resource = { attributes: [] };
    return init === undefined ? m : Object.assign(m, init);
  },
  sizeOf(m) {
    let n = 0;
    for (const v of m.attributes) n += 1 + delimitedSize(KeyValue.sizeOf(v));
    return n;
  },
  write(m, w) {
    for (const v of m.attributes) {
      w.varint(10);
      w.varint(KeyValue.sizeOf(v));
      KeyValue.write(v, w);
    }
  },
  read(r, end, before) {
    let attributes_: KeyValue[] = [];
    if (before !== undefined) {
      attributes_ = before.attributes;
    }
    while (r.position < end) {
      const tag = r.tag();
      switch (tag) {
        case 10: {
          const last = r.end();
          attributes_.push(KeyValue.read(r, last));
          break;
        }
        default:
          r.skip(tag);
      }
    }
    if (r.position !== end) r.fail('field runs past its message');
    return { attributes: attributes_ };
  },
};

export interface ScopeSpans {
  scope: InstrumentationScope | undefined;
  spans: Span[];
  schemaUrl: string;
}

export const ScopeSpans: Codec<ScopeSpans> = {
  name: 'opentelemetry.proto.trace.v1.ScopeSpans',
  create(init) {
    const m: ScopeSpans = { scope: undefined, spans: [], schemaUrl: '' };
    return init === undefined ? m : Object.assign(m, init);
  },
  sizeOf(m) {
    let n = 0;
    if (m.scope !== undefined) n += 1 + delimitedSize(InstrumentationScope.sizeOf(m.scope));
    for (const v of m.spans) n += 1 + delimitedSize(Span.sizeOf(v));
    if (m.schemaUrl !== '') n += 1 + stringSize(m.schemaUrl);
    return n;
  },
  write(m, w) {
    if (m.scope !== undefined) {
      w.varint(10);
      w.varint(InstrumentationScope.sizeOf(m.scope));
      InstrumentationScope.write(m.scope, w);
    }
    for (const v of m.spans) {
      w.varint(18);
      w.varint(Span.sizeOf(v));
      Span.write(v, w);
    }
    if (m.schemaUrl !== '') {
      w.varint(26);
      w.string(m.schemaUrl);
    }
  },
  read(r, end) {
    let scope_: InstrumentationScope | undefined = undefined;
    const spans_: Span[] = [];
    let schemaUrl_: string = '';
    while (r.position < end) {
      const tag = r.tag();
      switch (tag) {
        case 10: {
          const last = r.end();
          scope_ = InstrumentationScope.read(r, last, scope_);
          break;
        }
        case 18: {
          const last = r.end();
          spans_.push(Span.read(r, last));
          break;
        }
        case 26:
          schemaUrl_ = r.string();
          break;
        default:
          r.skip(tag);
      }
    }
    if (r.position !== end) r.fail('field runs past its message');
    return { scope: scope_, spans: spans_, schemaUrl: schemaUrl_ };
  },
};

export interface InstrumentationScope {
  name: string;
  version: string;
}

export const InstrumentationScope: Codec<InstrumentationScope> = {
  name: 'opentelemetry.proto.trace.v1.InstrumentationScope',
  create(init) {
    const m: InstrumentationScope = { name: '', version: '' };
    return init === undefined ? m : Object.assign(m, init);
  },
  sizeOf(m) {
    let n = 0;
    if (m.name !== '') n += 1 + stringSize(m.name);
    if (m.version !== '') n += 1 + stringSize(m.version);
    return n;
  },
  write(m, w) {
    if (m.name !== '') {
      w.varint(10);
      w.string(m.name);
    }
    if (m.version !== '') {
      w.varint(18);
      w.string(m.version);
    }
  },
  read(r, end, before) {
    let name_: string = '';
    let version_: string = '';
    if (before !== undefined) {
      name_ = before.name;
      version_ = before.version;
    }
    while (r.position < end) {
      const tag = r.tag();
      switch (tag) {
        case 10:
          name_ = r.string();
          break;
        case 18:
          version_ = r.string();
          break;
        default:
          r.skip(tag);
      }
    }
    if (r.position !== end) r.fail('field runs past its message');
    return { name: name_, version: version_ };
  },
};

export interface Span {
  traceId: Uint8Array;
  spanId: Uint8Array;
  traceState: string;
  parentSpanId: Uint8Array;
  name: string;
  kind: number;
  startTimeUnixNano: bigint;
  endTimeUnixNano: bigint;
  attributes: KeyValue[];
  events: SpanEvent[];
  status: SpanStatus | undefined;
  flags: number;
}

export const Span: Codec<Span> = {
  name: 'opentelemetry.proto.trace.v1.Span',
  create(init) {
    const m: Span = { traceId: EMPTY_BYTES, spanId: EMPTY_BYTES, traceState: '', parentSpanId: EMPTY_BYTES, name: '', kind: 0, startTimeUnixNano: 0n, endTimeUnixNano: 0n, attributes: [], events: [], status: undefined, flags: 0 };
    return init === undefined ? m : Object.assign(m, init);
  },
  sizeOf(m) {
    let n = 0;
    if (m.traceId.length !== 0) n += 1 + delimitedSize(m.traceId.length);
    if (m.spanId.length !== 0) n += 1 + delimitedSize(m.spanId.length);
    if (m.traceState !== '') n += 1 + stringSize(m.traceState);
    if (m.parentSpanId.length !== 0) n += 1 + delimitedSize(m.parentSpanId.length);
    if (m.name !== '') n += 1 + stringSize(m.name);
    if (m.kind !== 0) n += 1 + varintSize(m.kind);
    if (m.startTimeUnixNano !== 0n) n += 1 + 8;
    if (m.endTimeUnixNano !== 0n) n += 1 + 8;
    for (const v of m.attributes) n += 1 + delimitedSize(KeyValue.sizeOf(v));
    for (const v of m.events) n += 1 + delimitedSize(SpanEvent.sizeOf(v));
    if (m.status !== undefined) n += 1 + delimitedSize(SpanStatus.sizeOf(m.status));
    if (m.flags !== 0) n += 2 + 4;
    return n;
  },
  write(m, w) {
    if (m.traceId.length !== 0) {
      w.varint(10);
      w.bytesField(m.traceId);
    }
    if (m.spanId.length !== 0) {
      w.varint(18);
      w.bytesField(m.spanId);
    }
    if (m.traceState !== '') {
      w.varint(26);
      w.string(m.traceState);
    }
    if (m.parentSpanId.length !== 0) {
      w.varint(34);
      w.bytesField(m.parentSpanId);
    }
    if (m.name !== '') {
      w.varint(42);
      w.string(m.name);
    }
    if (m.kind !== 0) {
      w.varint(48);
      w.varint(m.kind);
    }
    if (m.startTimeUnixNano !== 0n) {
      w.varint(57);
      w.fixed64(m.startTimeUnixNano);
    }
    if (m.endTimeUnixNano !== 0n) {
      w.varint(65);
      w.fixed64(m.endTimeUnixNano);
    }
    for (const v of m.attributes) {
      w.varint(74);
      w.varint(KeyValue.sizeOf(v));
      KeyValue.write(v, w);
    }
    for (const v of m.events) {
      w.varint(90);
      w.varint(SpanEvent.sizeOf(v));
      SpanEvent.write(v, w);
    }
    if (m.status !== undefined) {
      w.varint(122);
      w.varint(SpanStatus.sizeOf(m.status));
      SpanStatus.write(m.status, w);
    }
    if (m.flags !== 0) {
      w.varint(133);
      w.fixed32(m.flags);
    }
  },
  read(r, end) {
    let traceId_: Uint8Array = EMPTY_BYTES;
    let spanId_: Uint8Array = EMPTY_BYTES;
    let traceState_: string = '';
    let parentSpanId_: Uint8Array = EMPTY_BYTES;
    let name_: string = '';
    let kind_: number = 0;
    let startTimeUnixNano_: bigint = 0n;
    let endTimeUnixNano_: bigint = 0n;
    const attributes_: KeyValue[] = [];
    const events_: SpanEvent[] = [];
    let status_: SpanStatus | undefined = undefined;
    let flags_: number = 0;
    while (r.position < end) {
      const tag = r.tag();
      switch (tag) {
        case 10:
          traceId_ = r.view();
          break;
        case 18:
          spanId_ = r.view();
          break;
        case 26:
          traceState_ = r.string();
          break;
        case 34:
          parentSpanId_ = r.view();
          break;
        case 42:
          name_ = r.string();
          break;
        case 48:
          kind_ = r.int32();
          break;
        case 57:
          startTimeUnixNano_ = r.fixed64();
          break;
        case 65:
          endTimeUnixNano_ = r.fixed64();
          break;
        case 74: {
          const last = r.end();
          attributes_.push(KeyValue.read(r, last));
          break;
        }
        case 90: {
          const last = r.end();
          events_.push(SpanEvent.read(r, last));
          break;
        }
        case 122: {
          const last = r.end();
          status_ = SpanStatus.read(r, last, status_);
          break;
        }
        case 133:
          flags_ = r.fixed32();
          break;
        default:
          r.skip(tag);
      }
    }
    if (r.position !== end) r.fail('field runs past its message');
    return { traceId: traceId_, spanId: spanId_, traceState: traceState_, parentSpanId: parentSpanId_, name: name_, kind: kind_, startTimeUnixNano: startTimeUnixNano_, endTimeUnixNano: endTimeUnixNano_, attributes: attributes_, events: events_, status: status_, flags: flags_ };
  },
};

export const SpanKind = {
  UNSPECIFIED: 0,
  INTERNAL: 1,
  SERVER: 2,
  CLIENT: 3,
  PRODUCER: 4,
  CONSUMER: 5,
} as const;

export interface SpanEvent {
  timeUnixNano: bigint;
  name: string;
  attributes: KeyValue[];
}

export const SpanEvent: Codec<SpanEvent> = {
  name: 'opentelemetry.proto.trace.v1.SpanEvent',
  create(init) {
    const m: SpanEvent = { timeUnixNano: 0n, name: '', attributes: [] };
    return init === undefined ? m : Object.assign(m, init);
  },
  sizeOf(m) {
    let n = 0;
    if (m.timeUnixNano !== 0n) n += 1 + 8;
    if (m.name !== '') n += 1 + stringSize(m.name);
    for (const v of m.attributes) n += 1 + delimitedSize(KeyValue.sizeOf(v));
    return n;
  },
  write(m, w) {
    if (m.timeUnixNano !== 0n) {
      w.varint(9);
      w.fixed64(m.timeUnixNano);
    }
    if (m.name !== '') {
      w.varint(18);
      w.string(m.name);
    }
    for (const v of m.attributes) {
      w.varint(26);
      w.varint(KeyValue.sizeOf(v));
      KeyValue.write(v, w);
    }
  },
  read(r, end) {
    let timeUnixNano_: bigint = 0n;
    let name_: string = '';
    const attributes_: KeyValue[] = [];
    while (r.position < end) {
      const tag = r.tag();
      switch (tag) {
        case 9:
          timeUnixNano_ = r.fixed64();
          break;
        case 18:
          name_ = r.string();
          break;
        case 26: {
          const last = r.end();
          attributes_.push(KeyValue.read(r, last));
          break;
        }
        default:
          r.skip(tag);
      }
    }
    if (r.position !== end) r.fail('field runs past its message');
    return { timeUnixNano: timeUnixNano_, name: name_, attributes: attributes_ };
  },
};

export interface SpanStatus {
  message: string;
  code: number;
}

export const SpanStatus: Codec<SpanStatus> = {
  name: 'opentelemetry.proto.trace.v1.SpanStatus',
  create(init) {
    const m: SpanStatus = { message: '', code: 0 };
    return init === undefined ? m : Object.assign(m, init);
  },
  sizeOf(m) {
    let n = 0;
    if (m.message !== '') n += 1 + stringSize(m.message);
    if (m.code !== 0) n += 1 + varintSize(m.code);
    return n;
  },
  write(m, w) {
    if (m.message !== '') {
      w.varint(18);
      w.string(m.message);
    }
    if (m.code !== 0) {
      w.varint(24);
      w.varint(m.code);
    }
  },
  read(r, end, before) {
    let message_: string = '';
    let code_: number = 0;
    if (before !== undefined) {
      message_ = before.message;
      code_ = before.code;
    }
    while (r.position < end) {
      const tag = r.tag();
      switch (tag) {
        case 18:
          message_ = r.string();
          break;
        case 24:
          code_ = r.int32();
          break;
        default:
          r.skip(tag);
      }
    }
    if (r.position !== end) r.fail('field runs past its message');
    return { message: message_, code: code_ };
  },
};

export const StatusCode = {
  UNSET: 0,
  OK: 1,
  ERROR: 2,
} as const;

export interface KeyValue {
  key: string;
  value: AnyValue | undefined;
}

export const KeyValue: Codec<KeyValue> = {
  name: 'opentelemetry.proto.trace.v1.KeyValue',
  create(init) {
    const m: KeyValue = { key: '', value: undefined };
    return init === undefined ? m : Object.assign(m, init);
  },
  sizeOf(m) {
    let n = 0;
    if (m.key !== '') n += 1 + stringSize(m.key);
    if (m.value !== undefined) n += 1 + delimitedSize(AnyValue.sizeOf(m.value));
    return n;
  },
  write(m, w) {
    if (m.key !== '') {
      w.varint(10);
      w.string(m.key);
    }
    if (m.value !== undefined) {
      w.varint(18);
      w.varint(AnyValue.sizeOf(m.value));
      AnyValue.write(m.value, w);
    }
  },
  read(r, end) {
    let key_: string = '';
    let value_: AnyValue | undefined = undefined;
    while (r.position < end) {
      const tag = r.tag();
      switch (tag) {
        case 10:
          key_ = r.string();
          break;
        case 18: {
          const last = r.end();
          value_ = AnyValue.read(r, last, value_);
          break;
        }
        default:
          r.skip(tag);
      }
    }
    if (r.position !== end) r.fail('field runs past its message');
    return { key: key_, value: value_ };
  },
};

export interface AnyValue {
  stringValue: string | undefined;
  boolValue: boolean | undefined;
  intValue: bigint | undefined;
}

export const AnyValue: Codec<AnyValue> = {
  name: 'opentelemetry.proto.trace.v1.AnyValue',
  create(init) {
    const m: AnyValue = { stringValue: undefined, boolValue: undefined, intValue: undefined };
    return init === undefined ? m : Object.assign(m, init);
  },
  sizeOf(m) {
    let n = 0;
    if (m.stringValue !== undefined) n += 1 + stringSize(m.stringValue);
    if (m.boolValue !== undefined) n += 1 + 1;
    if (m.intValue !== undefined) n += 1 + bigVarintSize(m.intValue);
    return n;
  },
  write(m, w) {
    if (m.stringValue !== undefined) {
      w.varint(10);
      w.string(m.stringValue);
    }
    if (m.boolValue !== undefined) {
      w.varint(16);
      w.bool(m.boolValue);
    }
    if (m.intValue !== undefined) {
      w.varint(24);
      w.bigVarint(m.intValue);
    }
  },
  read(r, end, before) {
    let stringValue_: string | undefined = undefined;
    let boolValue_: boolean | undefined = undefined;
    let intValue_: bigint | undefined = undefined;
    if (before !== undefined) {
      stringValue_ = before.stringValue;
      boolValue_ = before.boolValue;
      intValue_ = before.intValue;
    }
    while (r.position < end) {
      const tag = r.tag();
      switch (tag) {
        case 10:
          stringValue_ = r.string();
          boolValue_ = undefined;
          intValue_ = undefined;
          break;
        case 16:
          boolValue_ = r.bool();
          stringValue_ = undefined;
          intValue_ = undefined;
          break;
        case 24:
          intValue_ = r.int64Big();
          stringValue_ = undefined;
          boolValue_ = undefined;
          break;
        default:
          r.skip(tag);
      }
    }
    if (r.position !== end) r.fail('field runs past its message');
    return { stringValue: stringValue_, boolValue: boolValue_, intValue: intValue_ };
  },
};

