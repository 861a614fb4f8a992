/** Random work with files on a real cluster. `PROPERTY_SEED` chooses the first seed, and `FILE_RUNS` their number. */

import { join } from 'node:path';
import { expect } from 'chai';
import * as fc from 'fast-check';
import { until } from '../../lab/processes/until.js';
import type { FileReference } from '../../src/index.js';
import { runCommand } from '../tools/cli/run-command.js';
import { deviceAt } from './device.js';
import { urlOf, userAt } from './either-store.js';
import { cleanUp, copiesIn, expectSame, newFolder, photo, start } from './support.js';

const FIRST_SEED = Number(process.env['PROPERTY_SEED'] ?? 1);
const RUNS = Number(process.env['FILE_RUNS'] ?? 2);
const USERS = ['ann', 'bob', 'eve'];
const TEAMS = ['ann', 'ann+bob', 'bob', 'eve'];

const WEIGHTS = {
  add: 5,
  move: 5,
  copy: 2,
  replace: 3,
  remove: 2,
  plant: 1,
  erase: 2,
  cut: 3,
  drain: 3,
  logout: 2,
  outage: 1,
};
const KINDS = Object.entries(WEIGHTS).flatMap(([kind, weight]) => Array<string>(weight).fill(kind));
const choice = fc.integer({ min: 0, max: 999 });
const stepsOf = (seed: number) =>
  fc.sample(fc.noBias(fc.tuple(fc.constantFrom(...KINDS), choice, choice, choice)), {
    seed,
    numRuns: 60,
  });

interface Row {
  readonly team: string;
  readonly id: string;
  readonly image: FileReference;
}

const pick = <Value>(values: readonly Value[], n: number): Value =>
  values[n % values.length] as Value;

async function live(seed: number): Promise<Record<string, number>> {
  let site = await start();
  let eve = await userAt(site.url, 'eve');
  const devices = [await deviceAt(site.url, 'ann'), await deviceAt(site.url, 'bob')];
  const blobs = new Map<string, Blob>();
  const [erased, homes] = [new Set<string>(), new Map<string, string>()];
  /** The files that the cluster has had since its restore. No later step may lose one. */
  const durable = new Set<string>();
  /** The files that were copied since the backup. After the restore, the retry of a copy may precede that of its source. */
  const copied = new Set<string>();
  let isRestored = false;
  const seen = { readable: 0, moved: 0, missing: 0, planted: 0, erased: 0 };
  /** The rows that each device's user has last heard of. */
  const known = new Map<string, Row>();
  let absent: string | null = null;

  const rowsNow = async (): Promise<Row[]> => {
    const rows: Row[] = [];
    for (const team of TEAMS) {
      const client = await userAt(site.url, team.slice(0, 3));
      for (const { id, image } of (await client.query('photos', { team })).value as {
        id: string;
        image: string | null;
      }[])
        if (image !== null) rows.push({ team, id, image: JSON.parse(image) as FileReference });
      await client.close();
    }
    return rows;
  };

  async function check(): Promise<void> {
    if (absent !== null) await site.cluster.start(absent);
    absent = null;
    for (const device of devices) await device.drain();
    const lacking = new Set<string>();
    for (const {
      team,
      image: { hash },
    } of await rowsNow())
      for (const user of USERS) {
        const response = await fetch(urlOf(site.url, hash, team, user));
        const where = `${hash} in ${team}, for ${user}`;
        if (!team.includes(user)) expect(response.status, where).to.equal(403);
        else if (erased.has(hash)) expect(response.status, where).to.be.oneOf([410, 503]);
        else if (response.ok) {
          expect(team, `${where} is revealed`).not.to.equal('eve');
          await expectSame(response, blobs.get(hash) as Blob);
          if (!(isRestored && copied.has(hash))) durable.add(hash);
          seen[homes.get(hash) === team ? 'readable' : 'moved']++;
        } else {
          expect(team === 'eve' || !durable.has(hash), `${where} is lost`).to.equal(true);
          lacking.add(urlOf(site.url, hash, team, team.slice(0, 3)));
          seen[team === 'eve' ? 'planted' : 'missing']++;
        }
      }
    await until('the report of the missing files', async () => {
      // An upload that a colleague's move has overtaken arrives with its next attempt.
      for (const url of lacking)
        if (!url.includes('user=eve') && (await fetch(url, { method: 'HEAD' })).ok)
          lacking.delete(url);
      return (await site.ann.status()).members.every(
        ({ files }) => files?.missing === lacking.size,
      );
    });
    for (const hash of erased)
      await until(
        'the erasure',
        async () => (await copiesIn(site.dataDir, blobs.get(hash) as Blob)).length === 0,
      );
  }

  async function step([kind, who, what, where]: readonly [string, number, number, number]) {
    const device = pick(devices, who);
    const teams = TEAMS.filter((team) => team.includes(device.user));
    const row = pick(
      [...known.values()].filter(({ team }) => teams.includes(team)),
      what,
    ) as Row | undefined;
    const put = async (team: string, id: string): Promise<void> => {
      const blob = photo(pick([100, 40_000, 300_000], where));
      const image = await device.attach(team, id, blob);
      blobs.set(image.hash, blob);
      homes.set(image.hash, team);
      known.set(`${team} ${id}`, { team, id, image });
    };
    if (kind === 'cut') return device.relay.set(false);
    if (kind === 'drain') return device.drain();
    if (kind === 'logout')
      return device.store.erase({ unattached: what % 2 === 0 }).then(() => device.reopen());
    if (kind === 'outage') {
      if (absent === null) return site.cluster.kill((absent = `rm-${1 + (what % 3)}`));
      return check();
    }
    if (kind === 'erase') {
      const listed = await runCommand('erase', '--list', '--json', '--frontend', site.url);
      const named = new Set((await rowsNow()).map(({ image }) => image.hash));
      const { files = [] } = JSON.parse(listed.stdout) as { files?: FileReference[] };
      const { hash } = files.find((each) => !named.has(each.hash)) ?? {};
      if (hash && (await runCommand('erase', hash, '--frontend', site.url)).status === 0) {
        erased.add(hash);
        seen.erased++;
      }
      return undefined;
    }
    if (kind === 'add' || row === undefined) return put(pick(teams, where), `p${blobs.size}`);
    if (kind === 'replace') return put(row.team, row.id);
    if (kind === 'plant') return eve.update('attach', { ...row, team: 'eve' });
    if (kind !== 'copy') known.delete(`${row.team} ${row.id}`);
    if (kind === 'remove') return device.store.update('attach', { ...row, image: null });
    const to = teams.find((team) => team !== row.team) as string;
    known.set(`${to} ${row.id}`, { ...row, team: to });
    if (kind === 'move') return device.store.update('move', { ...row, to });
    // A copy names no source, so the cluster must have the source's row.
    await check();
    if (
      !(await rowsNow()).some(
        (each) => each.team === row.team && each.image.hash === row.image.hash,
      )
    )
      return known.delete(`${to} ${row.id}`);
    if (!isRestored) copied.add(row.image.hash);
    return device.store.update('attach', { ...row, team: to });
  }

  const steps = await stepsOf(seed);
  const backup = join(newFolder(), 'backup');
  for (const each of steps.slice(0, 25)) await step(each);
  expect(await runCommand('backup', backup, '--frontend', site.url)).to.include({ status: 0 });
  copied.clear();
  const erasedBefore = new Set(erased);
  for (const each of steps.slice(25, 40)) await step(each);
  await check();

  await site.cluster.close();
  const dataDir = newFolder();
  expect(await runCommand('restore', backup, '--data', dataDir)).to.include({ status: 0 });
  site = await start({ dataDir });
  eve = await userAt(site.url, 'eve');
  durable.clear();
  isRestored = true;
  for (const hash of erased) if (!erasedBefore.has(hash)) erased.delete(hash);
  for (const device of devices) {
    device.relay.to = site.url;
    await device.reopen();
    await device.drain();
  }
  for (const each of steps.slice(40)) await step(each);
  await check();
  return seen;
}

describe('files through adds, moves, erasures, cuts, logouts and a restore', function () {
  this.timeout(300_000);
  afterEach(cleanUp);

  for (let seed = FIRST_SEED; seed < FIRST_SEED + RUNS; seed++)
    it(`are readable by exactly their scope's users, or reported as missing (seed ${seed})`, async () => {
      const seen = await live(seed);
      if (process.env['FILE_RUNS']) console.log(seed, seen);
      expect(Number(seen['readable']) + Number(seen['moved'])).to.be.above(0);
    });
});
