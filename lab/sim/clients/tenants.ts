/**
 * Callers whose tokens have different users and claims (rules A9, A23). No answer may show another caller's user or
 * claims, no forbidden request may succeed, a check must see the caller's earlier updates, and a watch must follow a
 * renewed token.
 */

import { z } from 'zod';
import type { Claims } from '../../../src/base/claims.js';
import { HearsayError, mayRetryRequest } from '../../../src/base/errors.js';
import type { Random } from '../../../src/base/random.js';
import type { Client } from '../../../src/client/api.js';
import type { Database } from '../../../src/platform/ports/database.js';
import type { Connection, Transport } from '../../../src/platform/ports/transport.js';
import { refuse } from '../../../src/base/refusal.js';
import { defineQuery } from '../../../src/engine/contract/contract.js';
import { defineService, inputOfService, type Service } from '../../../src/engine/service/define.js';
import { encodeFrames } from '../../../src/wire/codec.js';
import { marksAt } from './marks.js';
import { judgeRoom } from '../rows/rooms-service.js';
import type { World } from '../world.js';

type Bulletin = { marks: number; reader: string | null };

const marksIn = (db: Database): number =>
  db.all("SELECT 1 FROM causal_marks WHERE key GLOB 'tenant-*'").length;

/** As the marks grow, the bulletin begins and ceases to read its caller, and one user loses and regains the right to it. */
const isPersonal = (marks: number): boolean => marks % 3 === 2;
const isBarred = (user: string, marks: number): boolean => user === BARRED_USER && marks % 2 === 1;
const BARRED_USER = '3';

/** Adds claims, a rule and two queries. The rule guards those, rooms and the marks of tenants, and allows all other requests. */
export function withTenants(plain: Service): Service {
  const base = inputOfService(plain);
  return defineService({
    ...base,
    claims: z.object({ tenant: z.string().optional(), mayWrite: z.boolean().default(false) }),
    authorize(db, attempt) {
      const { operation, user, args, claims } = attempt;
      const [{ key }, { tenant, mayWrite }] = [args, claims];
      if (operation === 'roomRows') return judgeRoom(db, attempt);
      if (operation === 'bulletin')
        return isBarred(user, marksIn(db)) ? refuse('barred') : undefined;
      if (operation === 'tenant') return tenant === undefined ? refuse('no tenant') : undefined;
      if (typeof key !== 'string' || !key.startsWith('tenant-')) return undefined;
      return mayWrite && key.startsWith(`tenant-${tenant}-`) ? undefined : refuse('not your mark');
    },
    queries: {
      ...base.queries,
      tenant: defineQuery({
        about: "The caller's tenant, and a count that changes with the tenants' marks",
        args: z.object({}),
        run: (db, _, { claims }) => ({
          tenant: String(claims['tenant']),
          marks: marksIn(db),
        }),
      }),
      bulletin: defineQuery({
        about: "The count of the tenants' marks, and at times the caller",
        // The declaration is wrong in some states, which a replica must notice.
        sameForAllUsers: true,
        args: z.object({}),
        run(db, _, caller): Bulletin {
          const marks = marksIn(db);
          return { marks, reader: isPersonal(marks) ? caller.user : null };
        },
      }),
    },
  });
}

interface Grant {
  readonly tenant?: string;
  readonly mayWrite?: boolean;
}

const GRANTS: readonly Grant[] = [
  { tenant: 'a', mayWrite: true },
  { tenant: 'a' },
  { tenant: 'b', mayWrite: true },
  {},
];

/** The users who watch the bulletin. Their watches can share runs. */
const READERS = ['1', '2', BARRED_USER];

const UPDATES = ['mark', 'forcedMark', 'lookedUpMark'];
const BURST_MOST = 5;
const ROUND_MS = 600;
const CATCH_UP_MS = 10_000;
const POLL_MS = 250;

interface Caller {
  readonly name: string;
  readonly client: Client;
  readonly grant: Grant;
  /** The tenants that the caller's tokens have named. */
  readonly tenants: Set<string | undefined>;
  /** The client may have moved to any of these since its latest query. */
  readonly connections: readonly Connection[];
  watched?: string;
}

export class Tenants {
  readonly #world: World;
  readonly #random: Random;
  readonly #callers: readonly Caller[];
  readonly #readers: Map<string, Client>;
  /** The count in each reader's latest bulletin. */
  readonly #bulletins = new Map<string, number>();
  readonly #problems: string[] = [];
  #updates = 0;

  constructor(world: World, random: Random) {
    this.#world = world;
    this.#random = random;
    // Only callers at one front end can share a group or a watch.
    const frontends = [random.pick(world.frontends).name];
    this.#callers = GRANTS.map((grant, index) => {
      const name = `tenant-${index + 1}`;
      const connections: Connection[] = [];
      const remembering = (inner: Transport): Transport => ({
        listen: (init) => inner.listen(init),
        async dial(address) {
          const connection = await inner.dial(address);
          connections.push(connection);
          return connection;
        },
      });
      world.tokens.set(name, { user: '1', claims: { ...grant, jti: name } });
      const { client } = world.newClient(frontends, { user: '1' }, name, remembering);
      return { name, client, grant, tenants: new Set([grant.tenant]), connections };
    });
    this.#readers = new Map(
      READERS.map((user) => {
        const name = `reader-${user}`;
        world.tokens.set(name, { user, claims: {} });
        return [user, world.newClient(frontends, { user }, name).client];
      }),
    );
  }

  /** All callers ask at the same moment, so that their requests meet in one turn of the front end. */
  async play(isOver: () => boolean): Promise<void> {
    for (const caller of this.#callers) void this.#watch(caller);
    for (const [user, client] of this.#readers) void this.#watchBulletin(user, client);
    const requests: Promise<void>[] = [];
    while (!isOver()) {
      await this.#world.pause(this.#random.below(ROUND_MS));
      for (const caller of this.#callers) requests.push(this.#ask(caller));
      requests.push(this.#write(this.#random.pick(this.#callers)));
      if (this.#random.chance(1, 2))
        requests.push(this.#writeBurst(this.#random.pick(this.#callers)));
    }
    await Promise.all(requests);
  }

  /** Renews the tokens with other tenants, and returns the broken promises. The cluster must be at rest. */
  async finish(): Promise<readonly string[]> {
    const forbidden = Object.keys(marksAt(this.#world, 'tenant-*-forbidden'));
    if (forbidden.length > 0)
      this.#problems.push(`forbidden updates took effect: ${forbidden.join(', ')}`);
    const members = this.#callers.filter(({ grant }) => grant.tenant !== undefined);
    await Promise.all(members.map((caller) => this.#renew(caller)));
    await this.#expectFinalBulletins();
    for (const { client } of this.#callers) await client.close();
    this.#world.features.add('claims');
    return this.#problems;
  }

  async #renew(caller: Caller): Promise<void> {
    const { name, grant, tenants } = caller;
    await this.#expectWatched(caller, grant.tenant);
    const claims: Claims = { tenant: name };
    tenants.add(name);
    this.#world.tokens.set(name, { user: '1', claims });
    for (const frame of encodeFrames([{ kind: 'renew-token', token: name }]))
      for (const connection of caller.connections) connection.send(frame);
    await this.#expectWatched(caller, name);
  }

  async #expectWatched(caller: Caller, tenant: string | undefined): Promise<void> {
    for (let waitedMs = 0; caller.watched !== tenant; waitedMs += POLL_MS) {
      if (waitedMs >= CATCH_UP_MS)
        return this.#report(caller, `watches tenant ${caller.watched} instead of ${tenant}`);
      await this.#world.pause(POLL_MS);
    }
  }

  async #watch(caller: Caller): Promise<void> {
    for (;;) {
      try {
        for await (const { value } of caller.client.watchQuery('tenant'))
          caller.watched = this.#judgeAnswer(caller, value);
        return;
      } catch (error) {
        // Only the first answer of a watch fails for an outage.
        if (!this.#judgeError(caller, error, caller.grant.tenant !== undefined)) return;
        await this.#world.pause(POLL_MS);
      }
    }
  }

  /** Watches again after each refusal, so that the barred user is there when the right ends next. */
  async #watchBulletin(user: string, client: Client): Promise<void> {
    while (this.#readers.has(user)) {
      try {
        for await (const { value } of client.watchQuery('bulletin')) {
          const { marks, reader } = value as Bulletin;
          if (isBarred(user, marks) || reader !== (isPersonal(marks) ? user : null))
            this.#problems.push(`claims: user ${user} got the bulletin ${JSON.stringify(value)}`);
          this.#bulletins.set(user, marks);
        }
        return;
      } catch (error) {
        const code = error instanceof HearsayError ? error.code : 'INVALID';
        if (!mayRetryRequest(code) && (code !== 'UNAUTHORIZED' || user !== BARRED_USER))
          return void this.#problems.push(`claims: user ${user} got no bulletin: ${String(error)}`);
        await this.#world.pause(POLL_MS);
      }
    }
  }

  async #expectFinalBulletins(): Promise<void> {
    let marks: number | undefined;
    for (const [user, client] of this.#readers) {
      const fresh = { consistency: 'fresh' } as const;
      marks ??= ((await client.query('bulletin', {}, fresh)).value as Bulletin).marks;
      const final = marks;
      const lags = (): boolean => !isBarred(user, final) && this.#bulletins.get(user) !== final;
      for (let waitedMs = 0; lags() && waitedMs < CATCH_UP_MS; waitedMs += POLL_MS)
        await this.#world.pause(POLL_MS);
      if (lags()) this.#problems.push(`claims: user ${user} lacks the bulletin of ${final} marks`);
      this.#readers.delete(user);
      await client.close();
    }
  }

  async #ask(caller: Caller): Promise<void> {
    const consistency = this.#random.pick(['auto', 'auto', 'fresh', 'causal'] as const);
    try {
      const options = { consistency, timeoutMs: 1500 };
      this.#judgeAnswer(caller, (await caller.client.query('tenant', {}, options)).value);
    } catch (error) {
      this.#judgeError(caller, error, caller.grant.tenant !== undefined);
    }
  }

  async #write(caller: Caller): Promise<void> {
    const { client, grant } = caller;
    const tenant = this.#random.pick(['a', 'b']);
    const isAllowed = grant.mayWrite === true && grant.tenant === tenant;
    const key = `tenant-${tenant}-${isAllowed ? 'allowed' : 'forbidden'}-${++this.#updates}`;
    const operation = this.#random.pick(UPDATES);
    const args = operation === 'lookedUpMark' ? { key, unless: null } : { key, ms: 0 };
    try {
      await client.update(operation, args, { timeoutMs: 1500 });
      if (!isAllowed) this.#report(caller, `was allowed ${operation} ${key}`);
    } catch (error) {
      this.#judgeError(caller, error, isAllowed);
    }
  }

  /** Each check of a burst must see the earlier updates (rule A27). The last update is refused if it sees one of them. */
  async #writeBurst(caller: Caller): Promise<void> {
    const keys = Array.from(
      { length: 1 + this.#random.below(BURST_MOST) },
      () => `chain-${++this.#updates}`,
    );
    const unless = this.#random.pick(keys);
    const copiesOf = (key: string, guard: string | null): Promise<number> =>
      caller.client.update('guardedMark', { key, unless: guard }).then(
        ({ copies }) => copies,
        (error: unknown) => {
          this.#judgeError(caller, error, true);
          return 0;
        },
      );
    const calls = [
      ...keys.map((key) => copiesOf(key, null)),
      copiesOf(`${unless}-guarded`, unless),
    ];
    const copies = await Promise.all(calls);
    // An update with one copy may be lost.
    if ((copies[keys.indexOf(unless)] ?? 0) > 1 && copies.at(-1) !== 0)
      this.#report(caller, `passed a check that missed its earlier update ${unless}`);
  }

  #judgeAnswer(caller: Caller, value: unknown): string {
    const { tenant } = value as { tenant: string };
    if (!caller.tenants.has(tenant)) this.#report(caller, `got the answer for tenant ${tenant}`);
    return tenant;
  }

  /** Returns whether the request may succeed later. */
  #judgeError(caller: Caller, error: unknown, isAllowed: boolean): boolean {
    const isKnown = error instanceof HearsayError;
    if (!isKnown || (isAllowed && error.code === 'UNAUTHORIZED'))
      this.#report(caller, `was denied an allowed request: ${String(error)}`);
    return isKnown && mayRetryRequest(error.code);
  }

  #report({ name, grant }: Caller, what: string): void {
    this.#problems.push(`claims: ${name} with ${JSON.stringify(grant)} ${what}`);
  }
}
