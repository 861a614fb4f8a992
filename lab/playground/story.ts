/** Fills the page's space-time diagram with the steps so far: a dot for each step, and an arrow for each message. */

import { numberOf } from '../../src/log/record.js';
import type { Messages } from '../../src/platform/observe/causal-order.js';
import { STARTED } from '../../src/platform/observe/trace.js';
import { Ways } from '../../src/platform/observe/ways.js';
import { namedDots } from '../../src/tools/page/captions.js';
import { Diagram, type Dot } from '../../src/tools/page/diagram.js';
import type { TraceEvent } from '../../src/wire/messages.js';
import type { Flight } from '../cores/network.js';
import { CLIENTS, FRONTENDS, REPLICAS, type ReplicaName } from './cast.js';
import { arrowOf } from './trips.js';
import type { Step } from './timeline.js';

export interface Story {
  readonly diagram: Diagram;
  readonly ways: Ways;
  readonly named: readonly Dot[];
  /** Returns the index of a dot's step. */
  readonly indexOf: (dot: Dot) => number;
}

/** The events that have a mark of their own in the diagram. A step shows the first that it has. */
const MARKED = [/ waits$/, /^is primary$/, /^executed /, /^(accepted|ordered) /];

/** The diagram gives each step the same time, so that steps read from left to right. Only pauses keep their length. */
const STEP_MS = 22;
const PAUSE_MS = 1000;

/** More dots than any screen has room for. */
const DOTS_SHOWN = 100;

const keyOf = ({ id, parcel }: Flight): string => `${arrowOf(parcel)} ${id}`;

export function storyOf(steps: readonly Step[], isShown: (step: Step) => boolean): Story {
  const delivered = new Set(steps.filter(isShown).map(({ received }) => received));
  const indexes = new Map<TraceEvent, number>();
  const messages = new Map<TraceEvent, Messages>();
  const ways = new Ways();
  let at = 0;
  let lastMs = steps[0]?.scene.nowMs ?? 0;
  for (const [index, step] of steps.entries()) {
    const { host, received, sent } = step;
    // A hidden step still has a dot if a shown step receives its message.
    if (host === null || !(isShown(step) || sent.some((flight) => delivered.has(flight)))) continue;
    const passedMs = step.scene.nowMs - lastMs;
    at += passedMs < PAUSE_MS ? STEP_MS : passedMs;
    lastMs = step.scene.nowMs;
    const event = { ...eventOf(step), at, host };
    indexes.set(event, index);
    messages.set(event, {
      sends: sent.filter(({ from }) => from === host).map(keyOf),
      receives: received === null ? [] : [keyOf(received)],
    });
    ways.add(event);
  }
  const diagram = new Diagram((event) => messages.get(event) ?? { sends: [], receives: [] });
  diagram.know([...CLIENTS, ...FRONTENDS], REPLICAS);
  diagram.add([...indexes.keys()].slice(-DOTS_SHOWN));
  const indexOf = ({ event }: Dot): number => indexes.get(event) ?? 0;
  return { diagram, ways, named: namedDots(diagram.dots), indexOf };
}

function eventOf({ scene, host, sent, traces, topic }: Step): Omit<TraceEvent, 'at' | 'host'> {
  for (const { to, parcel } of sent) {
    if (parcel?.kind === 'client-update')
      return { event: `update ${parcel.operation}`, id: numberOf(parcel), to };
  }
  if (topic === 'crash')
    return { event: scene.replicas[host as ReplicaName] ? STARTED : 'disconnected' };
  const marked = MARKED.flatMap((form) => traces.filter(({ event }) => form.test(event)));
  return marked[0] ?? { event: 'step' };
}
