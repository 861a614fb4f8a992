/**
 * A session in a cluster whose members change. It sends each update to two replicas, and retries elsewhere. `readFresh`
 * checks that every quorum read covers all acknowledged updates.
 */

import { assert } from '../../src/base/assert.js';
import type { Random } from '../../src/base/random.js';
import { readQuorumIn } from '../../src/log/membership.js';
import { VectorTimestamp } from '../../src/timestamp/vector-timestamp.js';
import type { FoundedCluster } from '../../lab/cores/founded-cluster.js';

const RETRY_MS = 400;
/** After this time the session gives an update up, and its outcome is unknown. */
const PATIENCE_MS = 4000;

interface Current {
  readonly n: number;
  readonly operation: 'put' | 'take' | 'set';
  readonly stampMs: number;
  readonly requests: number[];
  readonly sinceMs: number;
  askedAtMs: number;
}

export class MembershipClient {
  readonly session: string;
  readonly #cluster: FoundedCluster;
  readonly #random: Random;
  prev = VectorTimestamp.zero;
  n = 0;
  answered = 0;
  isStopped = false;
  #current: Current | null = null;

  constructor(cluster: FoundedCluster, session: string) {
    this.session = session;
    this.#cluster = cluster;
    this.#random = cluster.random.child(session);
    this.#act();
  }

  #act(): void {
    const { time } = this.#cluster;
    if (this.isStopped) return;
    this.#look();
    time.after(20 + this.#random.below(150), () => this.#act());
  }

  #look(): void {
    const { nowMs } = this.#cluster.time;
    const current = this.#current ?? this.#next();
    for (const requestId of current.requests) {
      const answer = this.#cluster.answerTo(requestId);
      if (answer?.kind !== 'acknowledged' && answer?.kind !== 'forced-answered') continue;
      this.prev = this.prev.merge(answer.timestamp);
      this.answered++;
      this.#current = null;
      return;
    }
    if (nowMs - current.sinceMs > PATIENCE_MS) {
      this.#current = null;
    } else if (nowMs - current.askedAtMs >= RETRY_MS) this.#ask(current);
  }

  #next(): Current {
    const random = this.#random;
    const isForced = random.below(10) < 3;
    const { nowMs } = this.#cluster.time;
    this.#current = {
      n: ++this.n,
      operation: isForced ? random.pick(['put', 'take']) : 'set',
      stampMs: 1_700_000_000_000 + nowMs,
      requests: [],
      sinceMs: nowMs,
      askedAtMs: Number.NEGATIVE_INFINITY,
    };
    return this.#current;
  }

  #ask(current: Current): void {
    const { n, operation, stampMs } = current;
    current.askedAtMs = this.#cluster.time.nowMs;
    const places = this.#cluster.running.map(({ place }) => place);
    for (let count = 0; count < 2 && places.length > 0; count++) {
      const [place] = places.splice(this.#random.below(places.length), 1);
      if (place === undefined) continue;
      const init = { session: this.session, n, operation, stampMs, prev: this.prev };
      current.requests.push(this.#cluster.ask(place, init));
    }
  }
}

/** Queries all running replicas. `onDone` receives whether their answers allowed a fresh read. */
export function readFresh(cluster: FoundedCluster, onDone: (done: boolean) => void): void {
  const { audit, time } = cluster;
  const acknowledged = [...audit.book.durable.keys()];
  const asked = cluster.running.map(({ place }) => cluster.query(place, { timeoutMs: 1000 }));
  time.after(200, () => {
    for (const [epoch, configuration] of audit.book.configurations) {
      const held = new Map<string, VectorTimestamp>();
      for (const requestId of asked) {
        for (const { from, answer } of cluster.answers.get(requestId) ?? []) {
          if (answer.kind !== 'answer' || answer.epoch !== epoch || !answer.counted) continue;
          held.set(from, answer.replicaTimestamp);
        }
      }
      const cut = epoch === 1 ? VectorTimestamp.zero : (audit.book.cuts.get(epoch) ?? null);
      if (cut === null || held.size < readQuorumIn(configuration)) continue;
      // Any R members must suffice.
      for (const left of subsets([...held.keys()], readQuorumIn(configuration))) {
        const target = left.reduce((sum, id) => sum.merge(held.get(id) ?? sum), cut);
        for (const id of acknowledged) {
          assert(
            audit.book.isCovered(id, target),
            `I8: a fresh read under ${epoch} by ${left.join(' ')} misses ${id}, acknowledged under ${audit.book.durable.get(id)}`,
          );
        }
      }
      return onDone(true);
    }
    onDone(false);
  });
}

function subsets(of: readonly string[], size: number): string[][] {
  if (size === 0) return [[]];
  const [first, ...rest] = of;
  if (first === undefined) return [];
  return [...subsets(rest, size - 1).map((each) => [first, ...each]), ...subsets(rest, size)];
}
