/**
 * Replays a trace of the Quint model on replica cores, and compares each core with the model after each step. Once the
 * cluster has formed, only the trace delivers messages, syncs disks and saves snapshots. No timer fires.
 */

import { deepStrictEqual, ok } from 'node:assert';
import { assert } from '../../src/base/assert.js';
import type { Origin } from '../../src/base/ids.js';
import { idOf, numberOf, type TravellingRecord } from '../../src/log/record.js';
import type { ReplicaEvent } from '../../src/replica/interface/events.js';
import { reflectedBy } from '../../src/replica/snapshots.js';
import { type TimestampView, VectorTimestamp } from '../../src/timestamp/vector-timestamp.js';
import {
  type Acknowledgement,
  type Batch,
  type Counts,
  type ModelRecord,
  type Past,
  REPLICAS,
  type Step,
  type Trace,
} from '../model/trace.js';
import type { WithoutTime } from './core.js';
import { FormedCluster } from './formed-cluster.js';
import { type Flight, FRONTEND_LINK } from './network.js';
import { queryOf, requestOf, WALL_MS } from './requests.js';

/** The time between two steps. It exceeds the pause of eager gossip, which the model omits. */
const STEP_MS = 25;

/** Throws at the first difference. Returns the number of records that the cores have discarded. */
export function replay(trace: Trace): number {
  const cores = new Cores();
  for (const [index, step] of trace.entries()) {
    try {
      cores.take(step);
    } catch (cause) {
      const where = `step ${index + 1}, ${JSON.stringify(step.event)} at ${step.at}`;
      throw new Error(`${where}: ${(cause as Error).message}`, { cause });
    }
  }
  return cores.discarded;
}

function expectSame(what: string, ofCore: unknown, ofModel: unknown): void {
  const [core, model] = [ofCore, ofModel].map((each) => JSON.stringify(each));
  deepStrictEqual(core, model, `${what}: the core has ${core}, and the model ${model}`);
}

const describeRecord = ({ origin, seq, id, prev }: ModelRecord): string =>
  `${origin}:${seq} of ${id} after ${prev.join()}`;

const describeBatch = ({ sender, receiver, replicaTS, records }: Batch): string =>
  `${sender} at ${replicaTS.join()} to ${receiver}: ${records.map(describeRecord).sort().join('; ')}`;

class Cores {
  readonly #cluster = new FormedCluster({ members: REPLICAS.length });
  readonly #origins: readonly Origin[];
  /** Each message that a core has sent to a peer, by its description. */
  readonly #sent = new Map<string, Flight>();
  /** The update of each request. */
  readonly #updates = new Map<number, string>();
  #nextRequest = 1;
  #nowMs: number;

  constructor() {
    const cluster = this.#cluster;
    cluster.elect();
    cluster.until('granted starts', () =>
      REPLICAS.every((name) => cluster.core(name).label.isStartGranted),
    );
    this.#origins = REPLICAS.map((name) => cluster.core(name).self.origin);
    this.#nowMs = cluster.time.nowMs;
  }

  get discarded(): number {
    return REPLICAS.reduce((sum, name) => sum + this.#cluster.core(name).log.base, 0);
  }

  take(step: Step): void {
    const { network, answers } = this.#cluster;
    const earlier = network.flights.size;
    answers.clear();
    this.#nowMs += STEP_MS;
    this.#perform(step);
    this.#compareState(step);
    this.#compareBatches(step, [...network.flights].slice(earlier));
    this.#compareReplies(step);
  }

  #perform({ at, event }: Step): void {
    const { core, directory } = this.#cluster.node(at);
    assert(core !== null && directory !== null, `${at} is down`);
    const nowMs = this.#nowMs;
    const handle = (each: WithoutTime<ReplicaEvent>): void => core.step({ ...each, nowMs });
    const requestId = this.#nextRequest++;
    switch (event.tag) {
      case 'Update': {
        const { id, past } = event.value;
        const [session = '', n] = id.split(':');
        const update = { session, n: Number(n), operation: 'set', ...this.#request(past) } as const;
        const asked = requestOf(update, requestId, WALL_MS);
        this.#updates.set(requestId, id);
        return handle({ kind: 'update', link: FRONTEND_LINK, ...asked, wallMs: WALL_MS });
      }
      case 'Query': {
        const message = queryOf({ requestId, ...this.#request(event.value) });
        return handle({ kind: 'message', link: FRONTEND_LINK, message });
      }
      case 'Receive': {
        const { link, parcel } = this.#sent.get(describeBatch(event.value)) ?? {};
        const isBatch = parcel?.kind === 'gossip' || parcel?.kind === 'fetched';
        assert(link !== undefined && isBatch, 'no core has sent this message');
        return handle({ kind: 'message', link, message: parcel });
      }
      case 'Fetch': {
        const { sender, held } = event.value;
        const { link } = core.state.peers.get(this.#cluster.node(sender).name) ?? {};
        assert(link != null, `${sender} is not connected`);
        const ranges = this.#origins.map((origin, index) => ({
          ...{ origin, from: (held[index] ?? 0) + 1, to: Number.MAX_SAFE_INTEGER },
        }));
        return handle({ kind: 'message', link, message: { kind: 'fetch', serial: 0, ranges } });
      }
      case 'Sync':
        return core.sync(directory.disk.unsynced.length, nowMs);
      case 'Snapshot':
        return handle({ kind: 'snapshot-saved', ...reflectedBy(core.state) });
    }
  }

  /** Without a timeout, a core declines a request that would have to wait. The model does the same. */
  #request({ prev, alternative }: Past) {
    return { prev: this.#timestamp(prev), alternative: this.#timestamp(alternative), timeoutMs: 0 };
  }

  #compareState({ at, replicaTS, valueTS, applied, kept }: Step): void {
    const { durable, value, log } = this.#cluster.core(at);
    expectSame('replicaTS', this.#counts(durable), replicaTS);
    expectSame('valueTS', this.#counts(value), valueTS);
    expectSame('the state', [...this.#cluster.node(at).service.applied].sort(), applied.toSorted());
    // A core discards only a prefix of its log, and so may keep more than the model.
    const discarded = this.#counts(log.collected);
    for (const record of kept) {
      const [origin, seq] = record.split(':');
      const count = discarded[REPLICAS.findIndex((name) => name === origin)] ?? 0;
      ok(Number(seq) > count, `the core has discarded ${record}, which the model keeps`);
    }
  }

  #compareBatches({ batches }: Step, flights: readonly Flight[]): void {
    const sent: string[] = [];
    for (const flight of flights) {
      const { from: sender, to: receiver, parcel } = flight;
      if (parcel?.kind !== 'gossip' && parcel?.kind !== 'fetched') continue;
      const replicaTS = this.#counts(parcel.replicaTimestamp);
      const records = parcel.records.map((record) => this.#modelRecord(record));
      const description = describeBatch({ sender, receiver, replicaTS, records });
      this.#sent.set(description, flight);
      sent.push(description);
    }
    expectSame('the messages to peers', sent.sort(), batches.map(describeBatch).sort());
  }

  #compareReplies({ acknowledgements, answers, valueTS }: Step): void {
    const replies = [...this.#cluster.answers.values()].flat().map(({ answer }) => answer);
    const answered = replies.flatMap((reply) =>
      reply.kind === 'answer' ? [this.#counts(reply.valueTimestamp)] : [],
    );
    expectSame('the answers', answered, answers ? [valueTS] : []);
    const acknowledged = replies
      .filter((reply) => reply.kind === 'acknowledged')
      .map(({ requestId, timestamp }) => ({
        id: this.#updates.get(requestId) ?? '',
        timestamp: this.#counts(timestamp),
      }));
    const idsOf = (all: readonly Acknowledgement[]) => [...new Set(all.map(({ id }) => id))].sort();
    expectSame('the acknowledged updates', idsOf(acknowledged), idsOf(acknowledgements));
    for (const { id, timestamp } of acknowledged) {
      const ofModel = acknowledgements.find((each) => each.id === id)?.timestamp ?? [];
      if (
        this.#isOfRecord(id, timestamp) &&
        this.#timestamp(timestamp).leq(this.#timestamp(ofModel))
      )
        continue;
      expectSame(`the timestamp of ${id}`, timestamp, ofModel);
    }
  }

  /** Whether this is the timestamp of a record of the update. The model may return a greater one for a known update. */
  #isOfRecord(id: string, timestamp: Counts): boolean {
    return this.#cluster.nodes
      .flatMap(({ directory }) => directory?.disk.records ?? [])
      .filter((record) => numberOf(idOf(record)) === id)
      .some(({ prev, origin, seq }) => prev.with(origin, seq).equals(this.#timestamp(timestamp)));
  }

  #modelRecord(record: TravellingRecord): ModelRecord {
    const origin = REPLICAS[this.#origins.indexOf(record.origin)] ?? record.origin;
    return { origin, seq: record.seq, prev: this.#counts(record.prev), id: numberOf(idOf(record)) };
  }

  #counts(timestamp: TimestampView): Counts {
    return this.#origins.map((origin) => timestamp.get(origin));
  }

  #timestamp(counts: Counts): VectorTimestamp {
    return VectorTimestamp.of(this.#origins.map((origin, index) => [origin, counts[index] ?? 0]));
  }
}
