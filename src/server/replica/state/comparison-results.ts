/** Matches this replica's state hashes with those of other members, and keeps the latest result for each (rule A17). */

import type { MemberId, Name } from '../../../base/ids.js';
import { LIMITS } from '../../../base/limits.js';
import type { EventSink } from '../../../platform/ports/event-sink.js';
import type { Scheduler } from '../../../platform/ports/scheduler.js';
import type { Peer } from '../../../replica/questions.js';
import type { Builds } from './builds.js';
import type { Hashed } from './state-readings.js';

/** Begins the log line that reports a divergence. */
export const DIVERGED = 'DIVERGED';

/** The result of the latest comparison with one member. */
export interface MemberComparison {
  readonly name: Name;
  readonly differs: boolean;
  /** How long the two states have gone uncompared; 0 while the latest comparison is still current. */
  readonly uncomparedMs: number;
}

interface OwnHash extends Hashed {
  /** The hash reflects all that this replica had executed by this time. */
  readonly currentAtMs: number;
}

interface Result {
  /** A new identity under the same name has another state. */
  readonly memberId: MemberId | null;
  /** The member's latest hashes. */
  hashes: readonly Hashed[];
  differs: boolean;
  /** Null before the first comparison. */
  position: string | null;
  currentAtMs: number;
}

interface ComparisonResultsInit {
  readonly name: Name;
  readonly scheduler: Pick<Scheduler, 'monotonicMs'>;
  readonly sink: Pick<EventSink, 'say'>;
  readonly builds: Pick<Builds, 'causesAt'>;
}

/** Keeps a few hashes, because a slow member may finish one when the others have finished later ones. */
const withLatest = <Item extends Hashed>(items: readonly Item[], item: Item): readonly Item[] =>
  [...items.filter(({ position }) => position !== item.position), item].slice(-LIMITS.stateHashes);

export class ComparisonResults {
  readonly #init: ComparisonResultsInit;
  readonly #results = new WeakMap<Peer, Result>();
  #own: readonly OwnHash[] = [];

  constructor(init: ComparisonResultsInit) {
    this.#init = init;
  }

  get latestOwn(): Hashed | undefined {
    return this.#own.at(-1);
  }

  noteOwn(hashed: Hashed, currentAtMs: number): void {
    this.#own = withLatest(this.#own, { ...hashed, currentAtMs });
  }

  noteTheirs(peer: Peer, hashed: Hashed): void {
    const result = this.#resultOn(peer);
    result.hashes = withLatest(result.hashes, hashed);
  }

  /** Compares the latest two hashes of one position, and logs if the result has changed. */
  judge(peer: Peer): void {
    const result = this.#resultOn(peer);
    for (const own of this.#own.toReversed()) {
      const theirs = result.hashes.find(({ position }) => position === own.position);
      if (theirs === undefined || own.hash === null) continue;
      const differs = own.hash !== theirs.hash;
      const hasChanged = differs !== result.differs;
      result.differs = differs;
      if (hasChanged) this.#report(peer, own, theirs);
      result.position = own.position;
      result.currentAtMs = Math.max(result.currentAtMs, own.currentAtMs);
      return;
    }
  }

  on(peer: Peer, presentPosition: string): MemberComparison {
    const { differs, position, currentAtMs } = this.#resultOn(peer);
    const nowMs = this.#init.scheduler.monotonicMs();
    const uncomparedMs = position === presentPosition ? 0 : nowMs - currentAtMs;
    return { name: peer.name, differs, uncomparedMs };
  }

  /** Returns the possible causes if the peer's state differs, and otherwise an empty text. */
  causeOn(peer: Peer): string {
    return this.#resultOn(peer).differs ? this.#init.builds.causesAt(peer.link).join('; ') : '';
  }

  #report(peer: Peer, own: Hashed, theirs: Hashed): void {
    const { name, sink } = this.#init;
    const both = `${name} and ${peer.name}`;
    if (own.hash === theirs.hash) return sink.say('info', `${both} have the same state again`);
    const remedy = this.causeOn(peer) || 'fix the service';
    sink.say(
      'error',
      `${DIVERGED}: ${both} executed the same updates and have different states (${own.hash}, ` +
        `${theirs.hash}); ${remedy}, then run: hearsay rebuild NAME --from PEER`,
    );
  }

  #resultOn(peer: Peer): Result {
    const { memberId } = peer;
    const known = this.#results.get(peer);
    if (known?.memberId === memberId) return known;
    const currentAtMs = this.#init.scheduler.monotonicMs();
    const none: Result = { memberId, hashes: [], differs: false, position: null, currentAtMs };
    this.#results.set(peer, none);
    return none;
  }
}
