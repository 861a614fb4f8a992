/** A file that only a later build's rows name is not called unnamed during the rollout (rules N14, P1). */

import { expect } from 'chai';
import { z } from 'zod';
import { reservePort } from '../../lab/processes/ports.js';
import { until } from '../../lab/processes/until.js';
import type { TableDefinitions } from '../../src/engine/contract/table-definition.js';
import {
  connect,
  defineService,
  describeFile,
  file,
  type Service,
  uploadFile,
} from '../../src/index.js';
import { withDefaults } from '../../src/platform/flags/options.js';
import { FRONTEND_FLAGS, REPLICA_FLAGS } from '../../src/server/flags.js';
import { runBoth } from '../../src/server/process/serve.js';
import { ANN, cleanUp, closedLater, expectStored, failureOf, newFolder, photo } from './support.js';

const [key, image] = [{ team: z.string(), id: z.string() }, file({ maxBytes: 1e6 })];
const photos = { key, columns: { image: image.optional() } };

/** `scopes` lists the tables of each scope. */
const build = (
  version: number,
  tables: TableDefinitions,
  scopes: Record<string, string[]>,
): Service =>
  defineService({
    ...{ name: 'album', version, tables, queries: {} },
    migrations: version > 1 ? { 2: '' } : {},
    scopes: Object.fromEntries(
      Object.entries(scopes).map(([name, held]) => [
        name,
        { by: ['team'], tables: held, queries: [], allow: () => true },
      ]),
    ),
    updates: {
      attach: {
        ordering: 'causal',
        args: z.object({ table: z.string(), column: z.string(), image }),
        apply: (
          db: { put(table: string, row: object): void },
          args: { table: string; column: string; image: object },
        ) => db.put(args.table, { team: 'ann', id: args.column, [args.column]: args.image }),
      },
    },
  } as never);

const LATER = build(
  2,
  {
    photos: { key, columns: { ...photos.columns, back: image.optional() } },
    scans: photos,
    plans: photos,
  },
  { ofTeam: ['photos', 'scans'], ofSite: ['plans'] },
);

/** Returns a client of each member's front end. */
async function membersWith(earlier: Service) {
  const [data, founder] = [newFolder(), `127.0.0.1:${await reservePort()}`];
  const start = async (name: string, service: Service, flags: object) => {
    const common = { name, service: 'kv', listen: '127.0.0.1:0' };
    const running = await runBoth(
      {
        ...withDefaults(FRONTEND_FLAGS, common),
        ...withDefaults(REPLICA_FLAGS, { ...common, data, ...flags }),
        ...{ service, settings: {}, clientListen: '127.0.0.1:0', clientAdvertise: null },
      },
      { onHalt: ({ message }) => expect.fail(message), onRemoved() {} },
    );
    closedLater({ close: () => running.kill() });
    await until(`${name} to be ready`, async () => running.isReady(), 20);
    const client = closedLater(await connect(`ws://${running.address}`, { user: 'ann' }));
    return { running, client, url: `http://${running.address}` };
  };
  const old = await start('old', earlier, { init: true, listen: founder });
  return { old, later: await start('later', LATER, { join: [founder] }) };
}

describe('a file of a release that only some members run', function () {
  this.timeout(60_000);
  afterEach(cleanUp);

  it('is stored through an earlier member, for a new table, column or scope', async () => {
    const { old, later } = await membersWith(build(1, { photos }, { ofTeam: ['photos'] }));
    const blobs = [photo(100), photo(100), photo(100)] as const;
    for (const [blob, table, column, scope] of [
      [blobs[0], 'scans', 'image', 'ofTeam'],
      [blobs[1], 'photos', 'back', 'ofTeam'],
      [blobs[2], 'plans', 'image', 'ofSite'],
    ] as const) {
      await later.client.update('attach', { table, column, image: await describeFile(blob) });
      await uploadFile(old.client, blob, scope, { team: 'ann' });
    }
    await expectStored(old.client, blobs[0], blobs[1]);
    expect(await failureOf(uploadFile(old.client, photo(1), ...ANN))).to.include('INVALID: no row');

    await later.running.close();
    const { hash } = await describeFile(blobs[0]);
    const statusFor = async (team: string): Promise<number> =>
      (await fetch(`${old.url}/v1/files/ofTeam/${hash}?user=ann&args=${JSON.stringify({ team })}`))
        .status;
    expect([await statusFor('ann'), await statusFor('bob')]).to.deep.equal([503, 404]);
  });

  it('gets a retriable error from a member without any file column', async () => {
    const { old, later } = await membersWith(build(1, { photos: { key } }, { ofTeam: ['photos'] }));
    const blob = photo(100);
    const named = await describeFile(blob);
    await later.client.update('attach', { table: 'scans', column: 'image', image: named });
    const path = `/v1/files/ofTeam/${named.hash}?user=ann&args={"team":"ann"}`;
    const response = await fetch(old.url + path, { method: 'PUT', body: blob });
    expect(response.status, await response.text()).to.equal(503);
  });
});
