/** Damages files of a real branch in turn. Each sale then counts once, or the branch reports it as lost (rule L3). */

import {
  cpSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { reservePort } from '../../../lab/processes/ports.js';
import { until } from '../../../lab/processes/until.js';
import { shopService } from '../../../lab/sim/calendar/shop-service.js';
import { type Client, connect } from '../../../src/index.js';
import { withDefaults } from '../../../src/platform/flags/options.js';
import { FRONTEND_FLAGS, REPLICA_FLAGS } from '../../../src/server/flags.js';
import { runBoth } from '../../../src/server/process/serve.js';
import type { Running } from '../../../src/server/shared/options.js';

const SECTOR_BYTES = 512;
const AT_ONCE = 6;
const service = shopService(1);

const rewrite = (change: (bytes: Buffer) => void) => (file: string) => {
  const bytes = readFileSync(file);
  if (bytes.length > 0) change(bytes);
  writeFileSync(file, bytes);
};

type Damage = (file: string) => void;

/** Chooses the trials of one test from the paths of the branch's files. */
export type Round = (paths: readonly string[]) => (readonly [path: string, damage: Damage])[];

export const DAMAGES: Record<string, Damage> = {
  missing: (file) => rmSync(file),
  empty: (file) => truncateSync(file),
  'cut short': (file) => truncateSync(file, statSync(file).size >> 1),
  'one bit': rewrite((bytes) =>
    bytes.writeUInt8(bytes.readUInt8(bytes.length >> 1) ^ 4, bytes.length >> 1),
  ),
  'one sector': rewrite((bytes) => {
    const start = SECTOR_BYTES * Math.floor(bytes.length / 2 / SECTOR_BYTES);
    bytes.fill(0, start, Math.min(bytes.length, start + SECTOR_BYTES));
  }),
};

export function describeDamagedBranch(
  state: 'memory' | 'disk',
  rounds: Record<string, Round>,
): void {
  describe(`a damaged branch with its state in ${state}`, function () {
    this.timeout(600_000);
    let folder: string;
    const sales: string[] = [];
    const totals = { trials: 0, counted: 0, lost: 0, reported: 0 };

    /** An office and its shop, in this process. */
    async function sitesIn(data: string) {
      const officeAddress = `127.0.0.1:${await reservePort()}`;
      const halts: string[] = [];
      const start = (name: string, flags: object): Promise<Running> =>
        runBoth(
          {
            ...withDefaults(FRONTEND_FLAGS, { name, service: 'kv', listen: '127.0.0.1:0' }),
            ...withDefaults(REPLICA_FLAGS, {
              name,
              data,
              service: 'kv',
              listen: '127.0.0.1:0',
              ...flags,
            }),
            ...{ service, settings: {}, clientListen: '127.0.0.1:0', clientAdvertise: null },
          },
          { onHalt: ({ message }) => void halts.push(message), onRemoved() {} },
        );
      return {
        halts,
        office: () => start('office', { init: true, listen: officeAddress }),
        shop: () => start('shop', { branch: true, join: [officeAddress], state, logLimit: 100 }),
      };
    }

    async function at<Result>(
      site: Running,
      use: (client: Client) => Promise<Result>,
    ): Promise<Result> {
      const client = await connect([site.address], { user: 'till', timeoutMs: 60_000 });
      try {
        return await use(client);
      } finally {
        await client.close();
      }
    }

    const sell = (shop: Running, count: number): Promise<void> =>
      at(shop, async (client) => {
        for (let left = count; left > 0; left--) {
          const id = `sale ${sales.length}`;
          await client.update('sell', { id });
          sales.push(id);
        }
      });

    before(async () => {
      folder = mkdtempSync(join(tmpdir(), 'hearsay-damaged-branch-'));
      const sites = await sitesIn(join(folder, 'pristine'));
      const office = await sites.office();
      let shop = await sites.shop();
      await until('the shop', async () => shop.isReady());
      await sell(shop, 20);
      await at(shop, (client) => client.query('sale', { id: '' }, { consistency: 'fresh' }));
      await office.close();
      // The unsent sales lie in the backlog, the history, a table of LevelDB and its log.
      await sell(shop, 130);
      await shop.close();
      shop = await sites.shop();
      await sell(shop, 30);
      await shop.kill();
    });

    after(() => {
      rmSync(folder, { recursive: true });
      const { trials, counted, lost, reported } = totals;
      console.log(
        `${state}: ${trials} trials, ${counted} sales counted once, ${lost} lost, ${reported} reported`,
      );
    });

    async function tryDamage(path: string, damage: Damage): Promise<void> {
      const data = mkdtempSync(join(folder, 'trial-'));
      cpSync(join(folder, 'pristine'), data, { recursive: true });
      damage(join(data, 'shop', path));
      const sites = await sitesIn(data);
      const office = await sites.office();
      const shop = await sites.shop();
      try {
        await until('the shop', async () => sites.halts.length > 0 || shop.isReady());
        expect(sites.halts).to.deep.equal([]);
        // After the query, the last sale depends on all earlier sales that the shop has.
        await at(shop, async (client) => {
          await client.query('sale', { id: '' });
          await client.update('sell', { id: 'last' });
        });
        const runsOf = async (client: Client, id: string): Promise<number> =>
          ((await client.query('sale', { id })).value as { runs: number }[])[0]?.runs ?? 0;
        const runs = await at(office, async (client) => {
          await until('the last sale', async () => (await runsOf(client, 'last')) > 0);
          return Promise.all([...sales, 'last'].map((id) => runsOf(client, id)));
        });
        const reported = await at(shop, async (client) => {
          await until('the switch', async () => (await client.status()).branch?.standsIn === false);
          return (await client.status()).branch?.lostUpdates ?? 0;
        });
        const lost = runs.filter((count) => count === 0).length;
        expect(Math.max(...runs)).to.equal(1);
        // The shop cannot tell that the history has all records of a lost table of LevelDB.
        expect(reported).to.be.within(lost, (path.endsWith('.ldb') ? sales.length : lost) + 5);
        totals.trials++;
        totals.counted += sales.length - lost;
        totals.lost += lost;
        totals.reported += reported;
      } finally {
        await Promise.all([shop.kill(), office.kill()]);
        rmSync(data, { recursive: true });
      }
    }

    for (const [what, round] of Object.entries(rounds)) {
      it(`counts each sale once or reports it, if a file is damaged: ${what}`, async () => {
        const shop = join(folder, 'pristine', 'shop');
        const paths = readdirSync(shop, { recursive: true, encoding: 'utf8' }).filter((path) =>
          statSync(join(shop, path)).isFile(),
        );
        expect(paths.join()).to.match(/backlog.*history.*\.ldb.*\.log.*\.snapshot/);
        const trials = round(paths).values();
        const failures: string[] = [];
        const work = async (): Promise<void> => {
          for (const [path, damage] of trials)
            await tryDamage(path, damage).catch((error: unknown) =>
              failures.push(`${path}: ${String(error)}`),
            );
        };
        await Promise.all(Array.from({ length: AT_ONCE }, work));
        expect(failures).to.deep.equal([]);
      });
    }
  });
}
