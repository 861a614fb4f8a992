/**
 * Formats events for ShiViz (Beschastnikh et al., *Debugging Distributed Systems*, CACM 59(8), 2016;
 * https://bestchai.bitbucket.io/shiviz). ShiViz needs vector clocks that count events, while our timestamps count
 * updates. The clocks are derived from each process's event order and from the messages between processes.
 *
 * For any input, the output follows the rules of ShiViz:
 * - A process's own entry starts at 1 and rises by exactly 1 with each event.
 * - An entry refers only to events earlier in the log.
 * - A restarted process gets a new name: `rm-1`, then `rm-1~2`.
 */

import type { TraceEvent } from '../../wire/messages.js';
import { type Caused, inCausalOrder } from './causal-order.js';
import { describeEvent } from './text.js';
import { Newest, STARTED } from './trace.js';

/** ShiViz' own default: the event on one line, then its process and its clock. */
const EXPRESSION = String.raw`(?<event>.*)\n(?<host>\S*) (?<clock>{.*})`;

/** More than a browser draws; about 10 MB of memory. */
const EVENTS_MAX = 20_000;

/** How many events of each process an event comes after; its own is the last of its process. */
type Clock = ReadonlyMap<string, number>;

/** Collects events from many processes, and prints the newest 20,000. */
export class ShivizLog {
  readonly #events = new Newest<TraceEvent>(EVENTS_MAX);

  /** Events of one process must come in the order in which they happened there. */
  add(event: TraceEvent): void {
    this.#events.add(event);
  }

  /** The whole log, ready for upload, without the end of its last line. */
  print(): string {
    const clocks = new Map<Caused, Clock>();
    const processes = new Map<string, Process>();
    const entries = inCausalOrder(this.#events.list(), ({ host }) => hostText(host)).map((step) => {
      const host = hostText(step.event.host);
      const known = processes.get(host);
      const isNew = known === undefined || step.event.event === STARTED;
      const { start, clock: before } = isNew
        ? { start: (known?.start ?? 0) + 1, clock: new Map() }
        : known;
      const name = start === 1 ? host : `${host}~${start}`;
      // A cause in a cycle has no clock yet. The log then omits an arrow but stays valid.
      const causes = step.causes.flatMap((cause) => clocks.get(cause) ?? []);
      const clock = tick(name, before, causes);
      clocks.set(step, clock);
      processes.set(host, { start, clock });
      return `${labelOf(step.event)}\n${name} ${JSON.stringify(Object.fromEntries(clock))}`;
    });
    return [EXPRESSION, '', ...entries].join('\n');
  }
}

/** The latest start of a host. */
interface Process {
  readonly start: number;
  readonly clock: Clock;
}

/** Increments the process's clock and merges in the clocks of the event's causes. */
function tick(name: string, before: Clock, causes: readonly Clock[]): Clock {
  const own = (before.get(name) ?? 0) + 1;
  // The own entry comes first, where a reader looks for it.
  const clock = new Map([[name, own], ...before, [name, own]]);
  for (const cause of causes) {
    for (const [process, count] of cause) {
      clock.set(process, Math.max(clock.get(process) ?? 0, count));
    }
  }
  return clock;
}

/** Replaces the characters that ShiViz does not accept in a host name. */
const hostText = (host: string): string => host.replace(/[^A-Za-z0-9.-]/g, '-') || '-';

/** One line without braces, so that it cannot be taken for a line of process and clock. */
const labelOf = (event: TraceEvent): string =>
  describeEvent(event).replaceAll('{', '(').replaceAll('}', ')');
