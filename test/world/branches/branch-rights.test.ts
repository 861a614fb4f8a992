/** What a process can do at a member with the credential of a branch (rules M2, M4). */

import { expect } from 'chai';
import * as fc from 'fast-check';
import {
  type MemberId,
  memberIdOf,
  type Name,
  type Origin,
  originOf,
} from '../../../src/base/ids.js';
import type { ForcedEntry } from '../../../src/log/forced-log.js';
import type { LogRecord } from '../../../src/log/record.js';
import { isAllowedFromBranch, ownPartOf } from '../../../src/server/replica/branch-rights.js';
import { VectorTimestamp } from '../../../src/timestamp/vector-timestamp.js';
import type { Heartbeat, Hello, Message } from '../../../src/wire/messages.js';
import { KINDS, MESSAGES } from '../../wire/arbitraries.js';
import { BranchScene, VISIT } from './branch-scene.js';
import { sessionNumber } from '../raw-frontend.js';
import { type Hellos, type ScriptedLink, StolenBranch } from './stolen-branch.js';

/** A new kind belongs here only if a thief may send it. */
const ALLOWED: Readonly<Record<keyof Hellos, string>> = {
  joiner: 'get-snapshot',
  frontend: 'cancel follow-ranges query status-request update',
  replica:
    'branch-report declined status-report fetch fetched forward frozen get-segment get-state gossip gossip-acknowledged heartbeat offer overrun prepare-ok snapshot-turn state-check stored-file',
};

/** The link handles these itself. They concern only the sender's own connection. */
const OF_THE_LINK = new Set([
  'hello',
  'rejected',
  'ping',
  'pong',
  'send-deltas',
  'slice',
  'mark',
  'receipt',
]);

/** What a member sends without being asked. */
const UNASKED = new Set([
  'heartbeat',
  'applied',
  'configuration',
  'claim-granted',
  'prepare',
  'gossip',
  'fetch',
  'ping',
  'mark',
  'state-check',
  'state-cut',
]);

const SAMPLES = 3;

describe("a process with a branch's credential", () => {
  let scene: BranchScene;
  let thief: StolenBranch;
  let hellos: Hellos;

  before(async () => {
    scene = new BranchScene({ branches: 0, hasKey: true });
    await scene.world.start();
    await scene.visit(await scene.clientAt('rm-1'));
    thief = await StolenBranch.enrol(scene.world);
    hellos = await thief.hellos();
    // A random heartbeat reports many promises. With fewer, the next hello would be fenced as an old copy.
    hellos = { ...hellos, replica: { ...hellos.replica, promises: Number.MAX_SAFE_INTEGER } };
  });

  after(() => scene.world.close());

  const standings = () =>
    scene.world.replicas.map(({ name, driver }) => {
      const { id, status, role, view, epoch, replicaTS, waitsFor } = scene.report(name);
      return {
        id,
        status,
        role,
        view,
        epoch,
        replicaTS,
        waitsFor,
        credentials: driver?.credentials,
      };
    });

  async function withLink(
    member: string,
    hello: Hello,
    use: (link: ScriptedLink) => Promise<unknown>,
  ): Promise<void> {
    const link = await thief.connect(member, hello);
    expect(link.received[0]?.kind, JSON.stringify(link.received[0])).to.equal('hello');
    await use(link);
    await link.close();
  }

  for (const role of ['joiner', 'frontend', 'replica'] as const) {
    it(`sends every kind of message as a ${role}, and only the listed kinds have an effect`, async () => {
      const before = standings();
      const allowed = ALLOWED[role].split(' ');
      for (const kind of KINDS.filter((each) => !OF_THE_LINK.has(each))) {
        const messages = await fc.sample<Message>(MESSAGES[kind], { numRuns: SAMPLES, seed: 1 });
        expect(isAllowedFromBranch(messages[0] as Message, role), kind).to.equal(
          allowed.includes(kind),
        );
        await withLink('rm-1', hellos[role], async (link) => {
          const answers = (await link.send(...messages)).filter((each) => !UNASKED.has(each.kind));
          if (allowed.includes(kind)) return;
          const isRequest = role === 'frontend' && 'requestId' in (messages[0] as Message);
          const codes = answers.map((each) => ('code' in each ? each.code : each.kind));
          expect(codes, kind).to.deep.equal(isRequest ? messages.map(() => 'REFUSED') : []);
        });
        expect(standings(), kind).to.deep.equal(before);
      }
    });
  }

  it('brings about no verdict that an update has failed', async () => {
    for (const message of await fc.sample<Message>(MESSAGES.overrun, { numRuns: 50, seed: 1 })) {
      const kept = ownPartOf('thief' as Name, message);
      if (kept !== null)
        expect(kept).to.include({ stuckAt: null }).and.not.include({ report: 'failed' });
    }
  });

  it('introduces only its own branch', async () => {
    const { joiner, frontend, replica } = hellos;
    const { branch: _, ...voter } = replica;
    const other = 'br-9' as Name;
    const otherId = memberIdOf(other, 'other');
    const impostors: Hello[] = [
      { ...joiner, name: other },
      { ...joiner, isBranch: false },
      { ...frontend, isAtBranch: false },
      voter,
      { ...replica, memberId: otherId, origin: originOf(otherId, 'start') },
      { ...replica, origin: scene.report('rm-2')['origin'] as Origin },
      { ...replica, name: other },
      { ...frontend, name: 'rm-2-fe' as Name },
    ];
    for (const hello of impostors) {
      const { received, isOpen } = await thief.connect('rm-1', hello);
      expect([isOpen, ...received.map((each) => 'code' in each && each.code)]).to.deep.equal([
        false,
        'UNAUTHORIZED',
      ]);
    }
  });

  it('orders nothing, and does not become the primary', async () => {
    const before = standings();
    const primary = before.findIndex(({ role }) => role === 'primary');
    await withLink(`rm-${primary + 1}`, hellos.replica, async (link) => {
      const heartbeat = link.received.find((each): each is Heartbeat => each.kind === 'heartbeat');
      if (heartbeat === undefined) throw new Error('the member has sent no heartbeat');
      const { standing } = heartbeat;
      const entry: ForcedEntry = {
        ...{
          kind: 'change',
          seq: standing.op + 1,
          born: standing.view,
          committed: standing.op + 1,
        },
        prev: VectorTimestamp.zero,
        change: { kind: 'credential', name: 'br-9' as Name, publicKey: 'A'.repeat(43) },
      };
      const batch = {
        serial: 1,
        replicaTimestamp: VectorTimestamp.zero,
        epoch: 99,
        records: [],
        entries: [entry],
      };
      await link.send({ kind: 'gossip', ...batch }, { kind: 'fetched', ...batch });
      const view = { n: standing.view.n + 1, owner: hellos.replica.memberId };
      await link.send({
        ...heartbeat,
        standing: { ...standing, view, primary: { name: thief.name, view } },
      });
    });
    expect(standings()).to.deep.equal(before);
  });

  it("supplies its own records, and none of another replica's", async () => {
    const recordOf = (origin: Origin, n: number): LogRecord => ({
      ...{ origin, seq: 1, prev: VectorTimestamp.zero },
      body: {
        ...{ session: sessionNumber(n), n: 1, digest: '', operation: 'add', args: VISIT, user: '' },
        stamp: { physicalMs: scene.world.scheduler.wallMs(), logical: 0 },
      },
    });
    const foreign = originOf(scene.report('rm-2')['id'] as MemberId, 'forged');
    const records = [recordOf(foreign, 1), recordOf(hellos.replica.origin, 2)];
    const batch = { serial: 1, replicaTimestamp: VectorTimestamp.zero, epoch: 0, records };
    await withLink('rm-1', hellos.replica, (link) =>
      link.send({ kind: 'gossip', ...batch }, { kind: 'fetched', ...batch, entries: [] }),
    );
    expect(scene.originsAt('rm-1')).to.include(hellos.replica.origin).and.not.to.include(foreign);
  });
});
