import { printable } from '../../base/text/printable.js';
import type { Client } from '../../client/api.js';
import { flag } from '../../platform/flags/options.js';
import { duration, listOf, oneOf, onOrOff, processName } from '../../platform/flags/values.js';
import { EVENT_KINDS, isChosen, Unrepeated } from '../../platform/observe/event-filter.js';
import { createFormatter, EVENT_FORMATS } from '../../platform/observe/formatter.js';
import { eventForScreen } from '../../platform/observe/text.js';
import type { Scheduler, TimerHandle } from '../../platform/ports/scheduler.js';
import type { TraceEvent } from '../../wire/messages.js';
import { command } from '../cli/command.js';
import { CLUSTER, reach } from '../cli/reach.js';

export const logCommand = command({
  about: "follows the cluster's updates, queries and gossip until Ctrl-C",
  notes: [
    'The output starts with the last 1,000 events of each process. The shiviz format prints only at the end, after Ctrl-C.',
  ],
  options: {
    format: flag('--format', 'output format', oneOf(EVENT_FORMATS)).default('text'),
    hosts: flag(
      '--from NAME,…',
      'only events of these replicas and front ends',
      listOf(processName),
    ).default([]),
    kinds: flag(
      '--kind KIND,…',
      `only events of these kinds: ${EVENT_KINDS.join(', ')}`,
      listOf(oneOf(EVENT_KINDS)),
    ).default([]),
    id: flag('--id ID', 'only events of this update or message').default(null),
    sinceAgoMs: flag('--since TIME', 'only events of the last 30s, 5m, 2h …', duration).default(
      null,
    ),
    follow: flag('--follow', 'keep printing new events', onOrOff).default('on'),
    cluster: CLUSTER,
  },

  async run({ cluster, format, follow, sinceAgoMs, hosts, kinds, id }, surroundings) {
    const { scheduler, stdout, stderr, onEndSignal, onOutputClosed } = surroundings;
    let isOutputOpen = true;
    const ended = new Promise<void>((resolve) => {
      onEndSignal(() => resolve());
      onOutputClosed(() => {
        isOutputOpen = false;
        resolve();
      });
    });
    const print = (text: string | null): void => {
      if (text !== null && isOutputOpen) stdout.write(`${text}\n`);
    };
    const client = await Promise.race([reach(cluster, {}, surroundings), ended]);
    if (client === undefined) return 0;
    const sinceMs = sinceAgoMs === null ? null : scheduler.wallMs() - sinceAgoMs;
    const filter = { hosts, kinds, id, sinceMs };
    const formatter = createFormatter(format);
    const isOnScreen = format === 'text' && stdout.isTTY === true;
    const printEvent = (event: TraceEvent): void =>
      print(formatter.add(isOnScreen ? eventForScreen(event) : event));
    if (follow === 'off') {
      const events = await recentEvents(client, scheduler);
      for (const event of events) if (isChosen(event, filter)) printEvent(event);
      print(formatter.end());
      await client.close();
      return 0;
    }
    if (format === 'shiviz') stderr.write('gathering events; Ctrl-C prints them\n');
    client.onFrontend((frontend) => {
      stderr.write(
        frontend === null ? 'connection lost\n' : `connected to ${printable(frontend)}\n`,
      );
    });
    const live = new InOrder(printEvent, scheduler);
    const unrepeated = new Unrepeated();
    const unsubscribe = client.watch((event) => {
      if (isChosen(event, filter) && unrepeated.isNew(event)) live.add(event);
    });
    await ended;
    unsubscribe();
    live.flush();
    print(formatter.end());
    await client.close();
    return 0;
  },
});

/** Events are buffered this long, so that events from different processes can be sorted. */
const GATHER_MS = 300;

/** Sorts the events of several processes by time. */
class InOrder {
  readonly #pass: (event: TraceEvent) => void;
  readonly #scheduler: Scheduler;
  #gathered: TraceEvent[] = [];
  #timer: TimerHandle | null = null;

  constructor(pass: (event: TraceEvent) => void, scheduler: Scheduler) {
    this.#pass = pass;
    this.#scheduler = scheduler;
  }

  add(event: TraceEvent): void {
    this.#gathered.push(event);
    this.#timer ??= this.#scheduler.after(GATHER_MS, () => this.flush());
  }

  flush(): void {
    this.#timer?.cancel();
    this.#timer = null;
    const events = this.#gathered;
    this.#gathered = [];
    // The sort is stable, so events with equal times keep the order of their process.
    for (const event of events.sort((a, b) => a.at - b.at)) this.#pass(event);
  }
}

/** Past events arrive in one burst. A pause of this length marks its end. */
const QUIET_MS = 400;
/** A busy cluster never pauses. */
const LONGEST_MS = 3000;

export function recentEvents(client: Client, scheduler: Scheduler): Promise<readonly TraceEvent[]> {
  const events: TraceEvent[] = [];
  const unrepeated = new Unrepeated();
  const beganMs = scheduler.monotonicMs();
  return new Promise((resolve) => {
    const stop = client.watch((event) => {
      if (unrepeated.isNew(event)) events.push(event);
    });
    let seen = -1;
    const look = (): void => {
      const isQuiet = events.length === seen;
      seen = events.length;
      if (!isQuiet && scheduler.monotonicMs() - beganMs < LONGEST_MS) {
        scheduler.after(QUIET_MS, look);
        return;
      }
      stop();
      // The sort is stable, so events with equal times keep the order of their process.
      resolve(events.sort((one, other) => one.at - other.at));
    };
    scheduler.after(QUIET_MS, look);
  });
}
