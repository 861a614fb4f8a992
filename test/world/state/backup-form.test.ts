import { expect } from 'chai';
import { z } from 'zod';
import { MemorySpool } from '../../../src/base/byte-source.js';
import { defineService } from '../../../src/engine/service/define.js';
import { decodeSnapshot } from '../../../src/server/replica/disk/snapshot.js';
import { takeBackup } from '../../../src/tools/cli/backups.js';
import { World } from '../world.js';

const service = defineService({
  name: 'tips',
  edition: 3,
  tables: { tips: { key: { id: z.string() } } },
  queries: {},
  updates: {
    pay: {
      anonymous: true,
      ordering: 'forced',
      args: z.object({ tip: z.int().default(0) }),
      apply: (_, { tip }) => tip,
    },
  },
});

describe('a backup', () => {
  it('has the results that 0.5.0 reads, also if a schema has changed the arguments', async () => {
    const world = new World({ service, replicas: 1, frontends: 1, seed: 1 });
    await world.start();
    const { client } = world.newClient([]);
    await world.until(client.ready());
    await world.until(client.update('pay', {}));
    const transfer = { newSpool: () => new MemorySpool(), progressOf: () => () => {}, warn() {} };
    const { snapshot } = await world.until(takeBackup(client, world.scheduler, transfer));
    await world.until(client.close());
    await world.close();
    const results = decodeSnapshot(snapshot).state.results.sessions.flatMap(
      (session) => session[3],
    );
    expect(results.map(({ length }) => length)).to.deep.equal([4]);
  });
});
