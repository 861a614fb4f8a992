/**
 * One replica core under test, by default a member of a formed cluster. Each call sends an event, checks the invariants,
 * and returns the effects. The disk syncs only in `durable`. Links 1 to 9 are front ends, 12 is rm-2, and so on.
 */

import { expect } from 'chai';
import type { MemberId, Name, Origin, SessionId } from '../../src/base/ids.js';
import {
  type AliasRecord,
  type LogRecord,
  type TravellingRecord,
  type UpdateBody,
} from '../../src/log/record.js';
import { SeededRandom } from '../../src/base/random.js';
import type { ReplicaEffect } from '../../src/replica/interface/effects.js';
import type { ReplicaEvent } from '../../src/replica/interface/events.js';
import {
  DEFAULT_TUNING,
  EMPTY_SNAPSHOT,
  type ReplicaState,
  type ReplicaTuning,
  type SnapshotState,
} from '../../src/replica/state.js';
import type { Recovered } from '../../src/replica/step.js';
import { ZERO_BALLOT } from '../../src/timestamp/ballot.js';
import { VectorTimestamp } from '../../src/timestamp/vector-timestamp.js';
import type { ForcedStanding } from '../../src/wire/messages/forced.js';
import type { Query, StatusValue, Update } from '../../src/wire/messages.js';
import { Core, type WithoutTime } from '../../lab/cores/core.js';
import { Disk } from '../../lab/cores/disk.js';
import { EpochAudit } from '../../lab/cores/epoch-audit.js';
import {
  counterpartOf,
  foundation,
  frontendNamed,
  identityOf,
} from '../../lab/cores/identities.js';
import { faultsOfTimestamps } from '../../lab/cores/replica-checks.js';
import { Stock } from '../../lab/cores/stock.js';

type Incoming = Extract<ReplicaEvent, { kind: 'message' }>['message'];

export { appended, applied, effectsOf, linksOf, sends, sent, shown } from './effects.js';

/** The wall clock of the replica under test. */
export const WALL_MS = 1_700_000_000_000;

const SESSION = 'session-1' as SessionId;

/** The member id and origin of a name, by default on its first disk and at its first start. */
export const memberOf = (name: string, disk = 'd1'): MemberId => `${name}.${disk}` as MemberId;
export const origin = (name: string, start = 's1', disk = 'd1'): Origin =>
  (name.startsWith('!') ? name : `${name}.${disk}~${start}`) as Origin;

/** `ts({ 'rm-2': 3 })`: names stand for their first origin; whole origins are taken as they are. */
export function ts(counts: Readonly<Record<string, number>>): VectorTimestamp {
  return VectorTimestamp.of(
    Object.entries(counts).map(([name, count]) => [
      name.includes('~') ? (name as Origin) : origin(name),
      count,
    ]),
  );
}

/** The body of update `n`; another `digest` is another body under the same id. */
export function body(n: number, fields: Partial<UpdateBody> = {}): UpdateBody {
  const session = fields.session ?? SESSION;
  return {
    session,
    n,
    digest: `digest-${session}-${n}`,
    stamp: { physicalMs: WALL_MS, logical: n },
    operation: 'set',
    args: { key: 'k', value: n },
    user: 'ann',
    ...fields,
  };
}

export function record(
  name: string,
  seq: number,
  content: UpdateBody = body(100 + seq, { session: `session-${name}` as SessionId }),
  prev: VectorTimestamp = VectorTimestamp.zero,
): LogRecord {
  return { origin: name.includes('~') ? (name as Origin) : origin(name), seq, prev, body: content };
}

/** The same record as it travels where the receiver has the body already. */
export function aliasOf({ origin, seq, prev, body }: LogRecord): AliasRecord {
  const { session, n, digest } = body;
  return { origin, seq, prev, id: { session, n, digest } };
}

export function updateOf(content: UpdateBody, fields: Partial<Update> = {}): Update {
  const { session, n, stamp, operation, args, user } = content;
  return {
    kind: 'update',
    requestId: n,
    session,
    n,
    answered: 0,
    stamp,
    prev: VectorTimestamp.zero,
    operation,
    args,
    user,
    timeoutMs: 1000,
    holders: [],
    ...fields,
  };
}

export function queryOf(fields: Partial<Query> = {}): Query {
  return {
    kind: 'query',
    requestId: 1,
    prev: VectorTimestamp.zero,
    collect: false,
    precondition: null,
    operation: 'get',
    args: { key: 'k' },
    user: 'ann',
    timeoutMs: 1000,
    ...fields,
  };
}

/** A disk that was never written. */
export const NOTHING_RECOVERED: Recovered = {
  snapshot: EMPTY_SNAPSHOT,
  records: [],
  mustRecover: null,
  transitions: [],
  hasForgotten: false,
};

/** The standing of a peer with an empty forced log. */
const NO_STANDING: ForcedStanding = {
  view: ZERO_BALLOT,
  lnv: ZERO_BALLOT,
  op: 0,
  commit: 0,
  mayVote: false,
  primary: null,
};

const memberNamed = (name: Name) => ({ name, id: memberOf(name), address: '' });

interface TestReplicaInit {
  readonly members?: number;
  readonly name?: string;
  /** The number of this start. @default 1 */
  readonly start?: number;
  readonly tuning?: Partial<ReplicaTuning>;
  readonly recovered?: Partial<Omit<Recovered, 'snapshot'> & { snapshot: Partial<SnapshotState> }>;
}

interface PeerInit {
  /** @default 10 + the peer's number */
  readonly link?: number;
  readonly start?: number;
  readonly disk?: string;
  readonly joins?: 'replace';
}

export class TestReplica {
  readonly #core: Core;
  readonly #disk: Disk;
  /** The effects since the last call. */
  #effects: ReplicaEffect[] = [];
  readonly startEffects: readonly ReplicaEffect[];
  nowMs = 1000;

  constructor(init: TestReplicaInit = {}) {
    const name = (init.name ?? 'rm-1') as Name;
    const members = Array.from({ length: init.members ?? 3 }, (_, i) => `rm-${i + 1}` as Name);
    const first = foundation(members.map(memberNamed));
    const snapshot = { ...first, ...init.recovered?.snapshot };
    const recovered = { ...NOTHING_RECOVERED, ...init.recovered, snapshot };
    this.#disk = new Disk(name, recovered.snapshot);
    for (const each of recovered.records) this.#disk.write({ kind: 'record', record: each });
    for (const transition of recovered.transitions) {
      this.#disk.write({ kind: 'transition', transition });
    }
    this.#disk.sync(this.#disk.written);
    this.#core = new Core({
      identity: identityOf(name, memberOf(name), init.start),
      tuning: { ...DEFAULT_TUNING, gossipPauseMs: 0, ...init.tuning },
      ...{ recovered, nowMs: this.nowMs, random: new SeededRandom(1) },
      ...{ disk: this.#disk, service: new Stock() },
      epochs: new EpochAudit(name, memberOf(name)),
      surroundings: {
        ...{ send: () => {}, outside: () => {}, executed: () => {} },
        done: (effects) => {
          this.#effects.push(...effects);
          expect(faultsOfTimestamps(this.state)).to.deep.equal([]);
        },
        broken: (fault) => expect.fail(fault),
      },
    });
    this.#core.begin();
    this.startEffects = this.#wanted();
  }

  get state(): ReplicaState {
    return this.#core.state;
  }

  step(event: WithoutTime<ReplicaEvent>): ReplicaEffect[] {
    this.#core.step({ ...event, nowMs: this.nowMs });
    return this.#wanted();
  }

  #wanted(): ReplicaEffect[] {
    return this.#effects.splice(0);
  }

  message(link: number, message: Incoming): ReplicaEffect[] {
    return this.step({ kind: 'message', link, message });
  }

  frontend(link = 1): ReplicaEffect[] {
    const counterpart = frontendNamed(`fe-${link}`);
    return this.step({ kind: 'link-up', link, counterpart });
  }

  /** Connects a peer, which grants this replica's start. */
  peer(
    number: number,
    replicaTimestamp = VectorTimestamp.zero,
    init: PeerInit = {},
  ): ReplicaEffect[] {
    const { link = 10 + number, start, disk, ...more } = init;
    const name = `rm-${number}` as Name;
    const greeting = counterpartOf(identityOf(name, memberOf(name, disk), start), replicaTimestamp);
    return [
      ...this.step({ kind: 'link-up', link, counterpart: { ...greeting, ...more } }),
      ...this.message(link, { kind: 'claim-granted', boot: this.state.self.boot }),
    ];
  }

  /** Connects all other members, which hold nothing yet, and syncs the notes of their starts. */
  peers(): this {
    for (const name of this.state.peers.keys()) this.peer(Number(name.slice(3)));
    this.durable();
    return this;
  }

  down(link: number): ReplicaEffect[] {
    return this.step({ kind: 'link-down', link });
  }

  update(content: UpdateBody, fields: Partial<Update> = {}, link = 1): ReplicaEffect[] {
    const request = updateOf(content, fields);
    return this.step({
      kind: 'update',
      link,
      request,
      body: content,
      ordering: 'causal',
      wallMs: WALL_MS,
    });
  }

  query(fields: Partial<Query> = {}, link = 1): ReplicaEffect[] {
    return this.message(link, queryOf(fields));
  }

  /** Delivers gossip. By default the peer reports exactly these records as held. */
  gossip(
    number: number,
    records: readonly TravellingRecord[],
    told: VectorTimestamp = timestampOfAll(records),
  ): ReplicaEffect[] {
    const replicaTimestamp = told;
    return this.message(10 + number, {
      kind: 'gossip',
      serial: 1,
      replicaTimestamp,
      epoch: 1,
      records,
    });
  }

  fetched(
    number: number,
    records: readonly TravellingRecord[],
    replicaTimestamp: VectorTimestamp = timestampOfAll(records),
  ): ReplicaEffect[] {
    return this.message(10 + number, {
      kind: 'fetched',
      serial: 1,
      replicaTimestamp,
      epoch: 1,
      records,
      entries: [],
    });
  }

  /** Delivers a heartbeat. */
  hears(
    number: number,
    replicaTimestamp: VectorTimestamp,
    standing: Partial<ForcedStanding> = {},
  ): ReplicaEffect[] {
    return this.message(10 + number, {
      kind: 'heartbeat',
      status: { value: 'ACTIVE', source: 'auto' },
      counted: true,
      replicaTimestamp,
      standing: { ...NO_STANDING, ...standing },
      epoch: 1,
      wallMs: WALL_MS,
      floorMs: 0,
      promises: 0,
    });
  }

  /** Syncs the log up to `length`, by default all of it. */
  durable(length?: number): ReplicaEffect[] {
    const { unsynced, length: before } = this.#disk;
    const records = [...unsynced.keys()].filter((index) => unsynced[index]?.kind === 'record');
    const firstUnsynced = length === undefined ? undefined : records[length - before];
    this.#core.sync(firstUnsynced ?? unsynced.length, this.nowMs);
    return this.#wanted();
  }

  status(value: StatusValue): ReplicaEffect[] {
    return this.step({ kind: 'status', value, source: 'hand' });
  }

  /** Advances the time, with a tick every 10 ms. */
  wait(ms: number): ReplicaEffect[] {
    const effects: ReplicaEffect[] = [];
    const endMs = this.nowMs + ms;
    while (this.nowMs < endMs) {
      this.nowMs = Math.min(this.nowMs + 10, endMs);
      effects.push(...this.step({ kind: 'tick' }));
    }
    return effects;
  }

  /** The records of the log, with their bodies. */
  get records(): TravellingRecord[] {
    return Array.from({ length: this.state.log.length }, (_, position) =>
      this.state.log.at(position),
    );
  }
}

export function timestampOfAll(records: readonly TravellingRecord[]): VectorTimestamp {
  let told = VectorTimestamp.zero;
  for (const { origin, seq, prev } of records) told = told.merge(prev.with(origin, seq));
  return told;
}

/** rm-1 of three, connected to a front end (link 1) and both peers (links 12 and 13). */
export function connectedReplica(init: TestReplicaInit = {}): TestReplica {
  const replica = new TestReplica(init).peers();
  replica.frontend();
  return replica;
}
