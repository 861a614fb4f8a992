/** Names the updates and queries of the diagram. */

import { operationOf, isSentUpdate } from '../../platform/observe/ways.js';
import type { TraceEvent } from '../../wire/messages.js';
import type { Dot } from './diagram.js';

export interface Caption {
  readonly host: string;
  readonly x: number;
  readonly text: string;
  /** The requests that the caption names. */
  readonly ids: readonly string[];
}

/**
 * Returns the dots that carry an update's name: its first dot at each front end. If no front end's event is known,
 * the update's first dot carries the name.
 */
export function namedDots(dots: readonly Dot[]): Dot[] {
  const firstOf = new Map<string, Dot>();
  const sent = new Map<string, Dot>();
  for (const dot of dots) {
    const { id = '', host } = dot.event;
    if (operationOf(dot.event) === null) continue;
    if (!firstOf.has(id)) firstOf.set(id, dot);
    if (isSentUpdate(dot.event) && !sent.has(`${host} ${id}`)) sent.set(`${host} ${id}`, dot);
  }
  for (const { event } of sent.values()) firstOf.delete(event.id ?? '');
  return [...sent.values(), ...firstOf.values()].sort((one, other) => one.x - other.x);
}

/** Names a query that a front end sends to replicas: by its operation, or as the check before an update. */
function sentQueryOf({ event, to }: TraceEvent): string | null {
  const [, subject, operation = null] = /^(query|check) (\S+)$/.exec(event) ?? [];
  if (to === undefined) return null;
  return subject === 'check' ? subject : operation;
}

/** Returns the dots that carry a query's name: the first dot at which its front end sends it. */
export function queryDots(dots: readonly Dot[]): Dot[] {
  const firstOf = new Map<string, Dot>();
  for (const dot of dots) {
    if (sentQueryOf(dot.event) === null) continue;
    const key = `${dot.event.host} ${dot.event.id}`;
    if (!firstOf.has(key)) firstOf.set(key, dot);
  }
  return [...firstOf.values()];
}

interface Draft extends Caption {
  text: string;
  readonly ids: string[];
  readonly counts: Map<string, number>;
}

/** Returns the captions of named dots. Captions that would overlap become one, such as `add ×12, set`. */
export function captionsOf(
  named: readonly Dot[],
  xOf: (dot: Dot) => number,
  widthOf: (text: string) => number,
): Caption[] {
  const captions: Draft[] = [];
  const lastOf = new Map<string, Draft>();
  for (const dot of named) {
    const { host, id = '' } = dot.event;
    const x = xOf(dot);
    let draft = lastOf.get(host);
    if (draft === undefined || x >= draft.x + widthOf(`${draft.text}  `)) {
      draft = { host, x, text: '', ids: [], counts: new Map() };
      captions.push(draft);
      lastOf.set(host, draft);
    }
    const operation = operationOf(dot.event) ?? sentQueryOf(dot.event) ?? '';
    draft.ids.push(id);
    draft.counts.set(operation, (draft.counts.get(operation) ?? 0) + 1);
    draft.text = [...draft.counts]
      .map(([name, count]) => (count === 1 ? name : `${name} ×${count}`))
      .join(', ');
  }
  return captions;
}
