/**
 * The JSON form of events: one object a line with, in this order, `at` (ISO 8601, UTC, milliseconds),
 * `host, event, id?, from?, to?, before?, after?, detail?`. `hearsay log --format json` prints it, and
 * the gossip log of each process holds it.
 *
 * The objects are written by hand, because every update takes several lines of the gossip log. The
 * result is what JSON.stringify gives, save that control characters above U+007E are escaped as well, and
 * those that turn the direction of writing: a terminal may obey them.
 */

import { printableJson } from '../base/printable.js';
import type { Trace, TraceEvent } from '../wire/messages.js';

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

/** The line of the event that a trace of `host` makes at `atMs`: the same, without the detour. */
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
