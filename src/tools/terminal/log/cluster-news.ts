/** Summarizes starts, elections and membership changes. Each of these logs dozens of lines at every process. */

import { compareNames, type MemberId, nameOf } from '../../../base/ids.js';
import { epochName, EPOCHS_A_GENERATION } from '../../../base/text/screen-names.js';
import { STARTED } from '../../../platform/observe/trace.js';
import type { TraceEvent } from '../../../wire/messages.js';

const NEWS =
  /^(?:started|epoch \d+(?: after recovery \d+)?|members changed|asks for votes|stands for election|is primary|ordered (?:configure|activate|recover))$/;

/** Whether an event belongs to a start, an election or a membership change. */
export const isClusterNews = ({ event, id }: TraceEvent): boolean =>
  id === undefined && NEWS.test(event);

interface Members {
  readonly epoch: number;
  readonly names: readonly string[];
}

/** Remembers the members between summaries, because every process repeats the epochs that it learns. */
export class ClusterNews {
  #known: Members | null = null;

  /** Summarizes the next group of events in one line. Returns null if the group changes nothing. */
  summarize(events: readonly TraceEvent[]): string | null {
    const hostsOf = (what: string): string[] =>
      inOrder(events.filter(({ event }) => event === what).map(({ host }) => host));
    const started = hostsOf(STARTED);
    const epochs = events.flatMap(membersIn).sort((one, other) => one.epoch - other.epoch);
    const newest = epochs.at(-1);
    const primary = events.findLast(({ event }) => event === 'is primary');
    if (newest?.names.every((name) => started.includes(name)) === true) {
      this.#known = newest;
      const role = primary === undefined ? '' : `; primary ${primary.host}`;
      return `cluster started: ${newest.names.join(' ')}${role}`;
    }
    const { joined, left, members } = this.#follow(epochs);
    const restarted = started.filter((name) => !joined.includes(name));
    const recovery = events.find(({ detail }) => detail?.startsWith('generation ') === true);
    const parts = [
      recovery?.detail ?? '',
      sentence(joined, 'joined'),
      sentence(left, 'left'),
      sentence(restarted, 'started'),
      members === null ? '' : `${epochName(members.epoch)}: ${members.names.join(' ')}`,
      primary === undefined
        ? sentence(hostsOf('stands for election'), 'stood for election')
        : `${primary.host} is primary (${primary.detail})`,
    ].filter((part) => part !== '');
    return parts.length === 0 ? null : parts.join('; ');
  }

  /** Applies the epochs that are new. `members` is null if there is none. */
  #follow(epochs: readonly Members[]): {
    joined: string[];
    left: string[];
    members: Members | null;
  } {
    const joined: string[] = [];
    const left: string[] = [];
    const before = this.#known;
    for (const next of epochs) {
      const known = this.#known ?? next;
      if (next.epoch < known.epoch) continue;
      joined.push(...next.names.filter((name) => !known.names.includes(name)));
      left.push(...known.names.filter((name) => !next.names.includes(name)));
      this.#known = next;
    }
    return { joined, left, members: this.#known?.epoch === before?.epoch ? null : this.#known };
  }
}

/** Reads a front end's `epoch 2 (rm-1 rm-2)`, or a replica's `members changed (epoch 2: ID ID)`. */
function membersIn({ event, detail = '' }: TraceEvent): Members[] {
  const text = event === 'members changed' ? detail : `${event}: ${detail}`;
  const [, epoch, generation = 0, ids] =
    /^epoch (\d+)(?: after recovery (\d+))?: (.+)$/.exec(text) ?? [];
  if (epoch === undefined || ids === undefined) return [];
  const names = inOrder(ids.split(' ').map((id) => nameOf(id as MemberId)));
  return [{ epoch: Number(generation) * EPOCHS_A_GENERATION + Number(epoch), names }];
}

const inOrder = (names: readonly string[]): string[] => [...new Set(names)].sort(compareNames);

const sentence = (names: readonly string[], verb: string): string =>
  names.length === 0 ? '' : `${names.join(' ')} ${verb}`;
