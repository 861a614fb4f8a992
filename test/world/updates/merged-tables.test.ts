/** Removal by prefix and transforming columns, as a cluster's clients and operators meet them (docs/coding/tables.md). */

import { expect } from 'chai';
import { z } from 'zod';
import type { Founding } from '../../../lab/sim/world.js';
import type { BackupClient, Client } from '../../../src/client/api.js';
import { listFailed, resolveFailed } from '../../../src/client/admin/failed-updates.js';
import { defineService, type Service } from '../../../src/engine/service/define.js';
import { defineTable } from '../../../src/engine/contract/table-definition.js';
import { between, cut, expectRest, mend } from '../crowd.js';
import { startWorld, World } from '../world.js';

const DAY_MS = 24 * 3_600_000;
const TICKET = z.object({ ticket: z.int() });
const ESCAPED = z.string().overwrite((text) => text.replaceAll('&', '&amp;'));

let isBroken = false;

function expectMended(): void {
  if (isBroken) throw new Error('a bug');
}

/** Version 2 adopts removal by prefix. */
function deskOf(version: 1 | 2, id: z.ZodString = z.string()): Service {
  const plain = defineTable({ key: { ticket: z.int(), id } });
  const comments = defineTable({ ...plain, removeBy: [['ticket']] });
  return defineService({
    ...{ name: 'desk', version, migrations: version === 2 ? { 2: '' } : {} },
    tables: { comments: version === 2 ? comments : (plain as typeof comments) },
    queries: {
      ids: {
        ...{ about: 'Lists the comments', args: z.object({}) },
        run: (db) =>
          db.all<{ id: string }>('SELECT id FROM comments ORDER BY id').map((row) => row.id),
      },
    },
    updates: {
      comment: {
        ...{
          about: 'Adds a comment',
          ordering: 'causal',
          logs: 'call',
          args: TICKET.extend({ id }),
        },
        apply: (db, row) => (expectMended(), db.put('comments', row)),
      },
      ...(version === 2 && {
        drop: {
          ...{
            about: 'Removes the comments of a ticket',
            ordering: 'causal',
            logs: 'call',
            args: TICKET,
          },
          apply: (
            db: { removeAll(table: 'comments', prefix: { ticket: number }): void },
            prefix: { ticket: number },
          ) => (expectMended(), db.removeAll('comments', prefix)),
        },
      }),
    },
  });
}

describe('merged tables in a cluster', function () {
  this.timeout(60_000);
  let world: World;
  let client: BackupClient;

  async function begin(service: Service, members: Founding = 'founded'): Promise<void> {
    world = await startWorld({ service, members, frontends: 3, keepHistoryMs: 7 * DAY_MS });
    client = (await world.client(['fe-1'], { user: 'ann' })) as BackupClient;
  }

  afterEach(() => {
    isBroken = false;
    return world.close();
  });

  const comment = (id: string, ticket = 1, by: Client = client) =>
    world.until(by.update('comment', { ticket, id }));
  const drop = (ticket = 1) => world.until(client.update('drop', { ticket }));

  async function restart(machine: number, service: Service): Promise<void> {
    const hosts = [world.replica(`rm-${machine}`), world.frontend(`fe-${machine}`)];
    for (const host of hosts) await world.until(host.shutDown());
    for (const host of hosts) host.service = service;
    for (const host of hosts) await world.until<unknown>(host.start());
    await world.run(3000);
  }

  async function expectEverywhere(ids: readonly string[]): Promise<void> {
    await expectRest(world, 30_000);
    for (const { name, database } of world.replicas) {
      const rows = database?.all('SELECT id FROM comments ORDER BY id');
      expect(rows, name).to.deep.equal(ids.map((id) => ({ id })));
    }
  }

  it('adopt removal by prefix in a rolling upgrade, which also removes a comment from a site that was cut off', async () => {
    await begin(deskOf(1));
    await comment('old');
    await comment('other ticket', 2);
    for (const machine of [1, 2]) {
      await restart(machine, deskOf(2));
      expect(await drop().catch((error: unknown) => error)).to.include({ code: 'VERSION' });
    }
    await restart(3, deskOf(2));
    const remote = await world.client(['fe-3'], { user: 'bob' });
    const links = between(['rm-1', 'rm-2', 'fe-1', 'fe-2'], ['rm-3', 'fe-3']);
    cut(world, links, 0);
    await world.run(5000);
    await comment('earlier', 1, remote);
    await world.run(100);
    await drop();
    await world.run(100);
    await comment('later', 1, remote);
    mend(world, links);
    await expectEverywhere(['later', 'other ticket']);
  });

  it('report a removal by prefix to watches and in the change feed', async () => {
    await begin(deskOf(2));
    await comment('a');
    const answers = client.watchQuery('ids', {});
    const next = async (): Promise<unknown> =>
      ((await world.until(answers.next())).value as { value: unknown }).value;
    expect(await next()).to.deep.equal(['a']);
    await drop();
    expect(await next()).to.deep.equal([]);
    await answers.return?.();
    const keys: unknown[] = [];
    const read = async (): Promise<void> => {
      for await (const change of client.changes()) keys.push(...change.keys);
    };
    await world.until(read());
    expect(keys).to.deep.equal([
      { table: 'comments', key: { ticket: 1, id: 'a' } },
      { table: 'comments', key: { ticket: 1 } },
    ]);
  });

  it('merge failed comments and removals at their write times, if they are retried days later', async () => {
    await begin(deskOf(2));
    await comment('before a failed removal', 2);
    await expectEverywhere(['before a failed removal']);
    isBroken = true;
    await comment('failed').catch(String);
    await drop(2).catch(String);
    await world.run(1000);
    isBroken = false;
    await drop(1);
    await comment('after a failed removal', 2);
    await world.run(1000);
    const hosts = [...world.replicas, ...world.frontends, ...world.clients];
    for (const host of hosts) host.freeze();
    await world.run(2 * DAY_MS);
    for (const host of hosts) host.thaw();
    await world.run(70_000);
    const ids = (await world.until(listFailed(client))).updates.map(({ id }) => id);
    expect(ids).to.have.length(2);
    await world.until(resolveFailed(client, 'retry', ids, (ms) => world.pause(ms)));
    await expectEverywhere(['after a failed removal']);
  });

  it('keep running, and take new members, with a transform that runs twice', async () => {
    const service = deskOf(1, ESCAPED);
    await begin({ ...service, foundingFaults: () => [] });
    await comment('R&D');
    world.service = service;
    for (const machine of [1, 2, 3]) await restart(machine, service);
    await world.until(world.addReplica().start());
    await expectEverywhere(['R&amp;amp;D']);
  });

  it('take back a listed member that has lost its disk, with such a transform', async () => {
    const service = deskOf(1, ESCAPED);
    await begin({ ...service, foundingFaults: () => [] }, 'listed');
    await comment('R&D');
    const host = world.replica('rm-2');
    await world.until(host.shutDown());
    host.loseDisk();
    host.service = service;
    await world.until(host.start());
    await expectEverywhere(['R&amp;amp;D']);
  });

  for (const members of ['founded', 'listed'] as const) {
    it(`are not founded with such a transform: ${members}`, async () => {
      const service = deskOf(1, ESCAPED);
      world = new World({ seed: 1, service, members, replicas: 2, frontends: 1, trace: false });
      expect(await world.start().catch(String)).to.contain('desk cannot found a cluster');
    });
  }
});
