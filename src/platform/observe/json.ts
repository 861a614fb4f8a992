/**
 * The JSON format of `hearsay log` and of the gossip log files. Each line is an object with these fields in order:
 * `at` (ISO 8601, UTC), `host, event, id?, from?, to?, before?, after?, detail?`.
 *
 * Lines are built by hand for speed. They equal the output of JSON.stringify, except that all control and
 * bidirectional characters are escaped, since a terminal might obey them.
 */

import { printableJson } from '../../base/text/printable.js';
import type { Trace, TraceEvent } from '../../wire/messages.js';

/** One line, without its end. */
export function formatJson(event: TraceEvent): string {
  const { before, after } = event;
  return lineOf(
    event,
    event.host,
    event.at,
    before === undefined ? null : Object.entries(before),
    after === undefined ? null : Object.entries(after),
  );
}

/** Like `formatJson`, without creating the TraceEvent. */
export function formatTraceJson(trace: Trace, host: string, atMs: number): string {
  const { before, after } = trace;
  return lineOf(trace, host, atMs, before?.entries() ?? null, after?.entries() ?? null);
}

type Entries = Iterable<readonly [string, number]>;

function lineOf(
  fields: Omit<Trace, 'before' | 'after'>,
  host: string,
  atMs: number,
  before: Entries | null,
  after: Entries | null,
): string {
  const { event, id, from, to, detail } = fields;
  let line = `{"at":${timeText(atMs)},"host":${quoted(host)},"event":${quoted(event)}`;
  if (id !== undefined) line += `,"id":${quoted(id)}`;
  if (from !== undefined) line += `,"from":${quoted(from)}`;
  if (to !== undefined) line += `,"to":${quoted(to)}`;
  if (before !== null) line += `,"before":${timestampText(before)}`;
  if (after !== null) line += `,"after":${timestampText(after)}`;
  if (detail !== undefined) line += `,"detail":${quoted(detail)}`;
  return `${line}}`;
}

function timestampText(entries: Entries): string {
  let text = '';
  for (const [origin, count] of entries) text += `${text && ','}${quoted(origin)}:${count}`;
  return `{${text}}`;
}

/** Nothing in it needs an escape. */
const PLAIN = /^[ !#-[\]-~]*$/;

const quoted = (text: string): string => (PLAIN.test(text) ? `"${text}"` : printableJson(text));

/** The second written last, up to its point: under load there are thousands of events in one. */
let lastSecond = { at: Number.NaN, text: '' };

/** Null where `atMs` is no time that a date can have. */
function timeText(atMs: number): string {
  const at = Math.floor(atMs / 1000);
  if (at !== lastSecond.at) {
    const text = JSON.stringify(new Date(at * 1000));
    if (text === 'null') return text;
    lastSecond = { at, text: text.slice(0, -'000Z"'.length) };
  }
  return `${lastSecond.text}${String(Math.floor(atMs - at * 1000)).padStart(3, '0')}Z"`;
}
