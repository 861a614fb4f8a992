/**
 * Classifies all that service code can reach without an import (rule A24). A path covers its members, unless they
 * have a path of their own. A test fails if Node.js has a global that is missing here.
 */

const names = (text: string): string[] => text.trim().split(/\s+/);
const membersOf = (owner: string, text: string): string[] =>
  names(text).map((name) => `${owner}.${name}`);

const TEMPORAL_TYPES = membersOf(
  'Temporal',
  'Duration Instant PlainDate PlainDateTime PlainMonthDay PlainTime PlainYearMonth ZonedDateTime',
);
const DATE_FIELDS = names('FullYear Month Date Hours Minutes Seconds Milliseconds');
const accessorsOf = (fields: readonly string[]): string[] =>
  fields.flatMap((field) => membersOf('Date.prototype', `get${field} set${field}`));

export const GLOBALS = {
  /** The result depends only on the arguments. */
  pure: [
    ...names(`
      undefined NaN Infinity isFinite isNaN parseFloat parseInt eval console structuredClone
      Object Function Array Boolean Number BigInt String Symbol RegExp Iterator JSON Proxy Reflect
      Map Set WeakMap WeakSet WeakRef DisposableStack WebAssembly Math Intl Temporal
      Error AggregateError EvalError RangeError ReferenceError SuppressedError SyntaxError TypeError URIError
      DOMException QuotaExceededError
      ArrayBuffer SharedArrayBuffer Atomics DataView Buffer Int8Array Int16Array Int32Array BigInt64Array
      Uint8Array Uint8ClampedArray Uint16Array Uint32Array BigUint64Array Float16Array Float32Array Float64Array
      decodeURI decodeURIComponent encodeURI encodeURIComponent escape unescape atob btoa TextEncoder TextDecoder
      URL URLPattern URLSearchParams Headers FormData Blob File Request Response
      AbortController AbortSignal EventTarget Event CloseEvent CustomEvent ErrorEvent MessageEvent
      ByteLengthQueuingStrategy CountQueuingStrategy CryptoKey Navigator Storage Performance
      PerformanceEntry PerformanceMark PerformanceMeasure PerformanceObserverEntryList PerformanceResourceTiming
      Object.prototype.toLocaleString Buffer.prototype.toLocaleString Date.UTC`),
    ...membersOf(
      'Math',
      `E LN10 LN2 LOG10E LOG2E PI SQRT1_2 SQRT2 abs ceil clz32 f16round floor fround imul max min round sign sqrt
      sumPrecise trunc`,
    ),
    ...accessorsOf(['Time', ...DATE_FIELDS.map((field) => `UTC${field}`)]),
    ...membersOf(
      'Date.prototype',
      'getUTCDay toGMTString toISOString toJSON toTemporalInstant toUTCString valueOf',
    ),
    ...membersOf('Intl', 'Locale getCanonicalLocales supportedValuesOf'),
    ...TEMPORAL_TYPES,
  ],

  /** The last digit depends on the processor. See arithmetic.ts, whose checksums cover this list, and powers.ts. */
  rounded: membersOf(
    'Math',
    'exp expm1 log log10 log1p log2 pow cbrt hypot sin sinh cos cosh tan tanh asin asinh acos acosh atan atanh atan2',
  ),

  /** Shows the update's write time, or numbers that follow from the update. See followers.ts. */
  update: [
    'Date',
    'Date.now',
    'Math.random',
    'Intl.DateTimeFormat.prototype.format',
    'Intl.DateTimeFormat.prototype.formatToParts',
    'Temporal.Now.instant',
    'Temporal.Now.plainDateISO',
    'Temporal.Now.plainDateTimeISO',
    'Temporal.Now.plainTimeISO',
    'Temporal.Now.zonedDateTimeISO',
  ] as const,

  /** Differs from run to run. The kit repeats each history. */
  unrepeatable: names('crypto Crypto SubtleCrypto URL.createObjectURL globalThis global'),

  /** Reads a real clock. The kit changes the reading. */
  clock: names(`
    performance.now performance.timeOrigin
    Event.prototype.timeStamp File.prototype.lastModified PerformanceEntry.prototype.startTime`),

  /** Describes the machine or the process. The kit changes every value. */
  machine: names('process performance navigator localStorage sessionStorage Error.stackTraceLimit'),

  /** Depends on the garbage collector. The kit lets it find nothing. */
  collector: ['WeakRef.prototype.deref'],

  /** Uses the machine's time zone. The kit changes that zone. */
  zone: [
    ...names('Date.parse Temporal.Now.timeZoneId'),
    ...accessorsOf(['Year', ...DATE_FIELDS]),
    ...membersOf('Date.prototype', 'getDay getTimezoneOffset toDateString toString toTimeString'),
  ],

  /** Uses the machine's locale if it gets none. The kit supplies others. */
  locale: [
    ...membersOf('String.prototype', 'localeCompare toLocaleLowerCase toLocaleUpperCase'),
    ...membersOf('Date.prototype', 'toLocaleDateString toLocaleTimeString'),
    ...[...names('Array BigInt Date Number'), ...TEMPORAL_TYPES].map(
      (type) => `${type}.prototype.toLocaleString`,
    ),
  ],

  /** Keeps the locale and the time zone of its construction. The kit constructs it again. See formatters.ts. */
  formatter: membersOf(
    'Intl',
    `Collator DateTimeFormat DisplayNames DurationFormat ListFormat NumberFormat PluralRules RelativeTimeFormat
    Segmenter`,
  ),

  /** Does its work after the call has returned. The kit and the log report that. See leftovers.ts. */
  leftover: names(`
    Promise AsyncDisposableStack Atomics.waitAsync FinalizationRegistry AbortSignal.timeout PerformanceObserver
    setTimeout setInterval setImmediate clearTimeout clearInterval clearImmediate queueMicrotask
    fetch WebSocket BroadcastChannel MessageChannel MessagePort
    ReadableStream ReadableStreamBYOBReader ReadableStreamBYOBRequest ReadableStreamDefaultController
    ReadableStreamDefaultReader ReadableByteStreamController
    WritableStream WritableStreamDefaultController WritableStreamDefaultWriter
    TransformStream TransformStreamDefaultController
    CompressionStream DecompressionStream TextDecoderStream TextEncoderStream`),
};
