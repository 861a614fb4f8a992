/**
 * Membership changes with real processes: replicas join and leave under load, lose a disk, restart from an old copy,
 * return after a retirement (SCENARIOS 5, 6 and 20), or lose their majority.
 */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { ProcessCluster } from '../../lab/processes/cluster.js';
import { runChanging } from '../../lab/chaos/changing/run.js';
import type { Scenario } from '../../lab/chaos/changing/scenarios.js';
import { HearsayError } from '../../src/base/errors.js';
import type { Client } from '../../src/client/api.js';
import { runCommand } from '../tools/cli/run-command.js';
import { Load } from './support/load.js';

const NAMES = ['rm-1', 'rm-2', 'rm-3'] as const;

/** From one replica to three, and then without the one that has ordered everything. */
const UP_AND_DOWN: Scenario = {
  ...{ about: 'grows to three, shrinks to two', replicas: 1 },
  ...{ isSmooth: true, losesDisks: false },
  async play({ cluster, settled }) {
    for (const number of [2, 3]) {
      cluster.add(number).start();
      await settled(`rm-${number} has joined`);
    }
    await cluster.retire('rm-1');
    await settled('rm-1 has left');
  },
};

describe('members that change under load', () => {
  let folder: string;

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'hearsay-changing-'));
  });

  afterEach(() => rmSync(folder, { recursive: true, force: true }));

  it('two join one, and the one leaves: no request of four clients fails, and the checker finds nothing', async () => {
    const { problems, putAway, figures } = await runChanging(
      { scenario: UP_AND_DOWN, service: 'kv', isSecure: true, seed: 1, minutes: 1, thinkMs: 150 },
      folder,
      () => {},
    );
    expect(problems).to.deep.equal([]);
    // The count follows the machine's speed, and only shows that the run had a load.
    expect(figures.updated).to.be.above(20);
    expect(putAway).to.equal(1);
  });
});

describe('members that come back as others', () => {
  let cluster: ProcessCluster;
  let client: Client;
  /** Directories of each that were put away before a test. */
  let putAwayBefore: ReadonlyMap<string, number>;

  before(async () => {
    // One address more than there are replicas: nobody answers there.
    cluster = await ProcessCluster.open({ replicas: 4, frontends: 1, meet: 'join', founders: 3 });
    await cluster.start(...NAMES, 'fe-1');
    client = await patientClient();
  });

  beforeEach(() => {
    putAwayBefore = new Map(NAMES.map((name) => [name, cluster.putAway(name).length]));
  });

  after(() => cluster?.close());

  const putAwayNow = (name: string): number =>
    cluster.putAway(name).length - (putAwayBefore.get(name) ?? 0);

  /** One that waits longer than it takes to find a primary. */
  const patientClient = (): Promise<Client> => cluster.client([], { timeoutMs: 60_000 });

  async function idOf(name: string): Promise<string | null> {
    const { members } = await client.status();
    return members.find((member) => member.name === name)?.id ?? null;
  }

  it('scenario 5: the founder loses its disk and rejoins with --replace: nothing acknowledged is lost', async () => {
    const load = new Load([await patientClient(), client]);
    load.begin();
    await cluster.recovered();
    const before = await idOf('rm-1');
    await load.answers(30);
    await cluster.kill('rm-1');
    cluster.loseDisk('rm-1');
    cluster.part('rm-1').start('--replace');
    await cluster.ready('rm-1');
    expect(await idOf('rm-1')).to.not.equal(before);
    await load.end();
    expect(load.failures).to.deep.equal([]);
    await cluster.agreed(...NAMES);
    await load.expectKept(client);
  });

  it('scenario 20: one that was retired while it was dead comes back by itself, with a snapshot', async () => {
    const before = await idOf('rm-3');
    await cluster.kill('rm-3');
    const load = new Load([await patientClient(), client]);
    load.begin();
    await load.answers(30);
    const retired = await runCommand('retire', 'rm-3', '--frontend', cluster.urls.join(','));
    expect(retired).to.include({ status: 0 });
    expect(retired.stdout).to.match(/rm-3 is no longer a member/);
    await cluster.agreed('rm-1', 'rm-2');
    await cluster.start('rm-3');
    await load.answers(30);
    await load.end();
    expect(load.failures).to.deep.equal([]);
    await cluster.agreed(...NAMES);
    expect(await idOf('rm-3')).to.not.equal(before);
    expect(putAwayNow('rm-3')).to.equal(1);
    expect(cluster.part('rm-3').said).to.match(/begins as rm-3\.\w+ with the snapshot of rm-[12]/);
    await load.expectKept(client);
  });

  it('scenario 6: a directory that is put back as it was makes another member; nothing acknowledged is lost', async () => {
    const before = await idOf('rm-3');
    expect(await cluster.part('rm-3').end()).to.include({ exitStatus: 0 });
    cluster.copyDisk('rm-3');
    await cluster.start('rm-3');
    const load = new Load([await patientClient(), client]);
    load.begin();
    await load.answers(30);
    await cluster.kill('rm-3');
    cluster.putBack('rm-3');
    cluster.part('rm-3').start();
    await load.answers(30);
    await load.end();
    expect(load.failures).to.deep.equal([]);
    await cluster.agreed(...NAMES);
    expect(await idOf('rm-3')).to.not.equal(before);
    expect(putAwayNow('rm-3')).to.equal(1);
    expect(cluster.part('rm-3').said).to.match(/data directory of rm-3 is an older copy/);
    await load.expectKept(client);
  });

  it('two of three are gone for good: the last one goes on by recover --force, and the lost ones join it', async () => {
    await client.update('put', { key: 'before', value: 1 });
    await cluster.agreed(...NAMES);
    await cluster.kill('rm-2', 'rm-3');
    expect(await client.update('set', { key: 'alone', value: 2 })).to.include({ copies: 1 });
    const refused = await client.update('put', { key: 'no', value: 3 }, { timeoutMs: 2000 }).then(
      () => 'done',
      (error: unknown) => error instanceof HearsayError && error.code,
    );
    expect(refused).to.equal('UNAVAILABLE');
    const recovered = await runCommand(
      ...['recover', '--force', '--survivors', 'rm-1', '--lost', 'rm-2,rm-3'],
      ...['--frontend', cluster.urls.join(',')],
    );
    expect(recovered.status, recovered.stderr).to.equal(0);
    const forced = await client.update('put', { key: 'after', value: 4 });
    expect(forced.copies).to.equal(1);
    await cluster.agreed('rm-1');

    for (const name of ['rm-2', 'rm-3']) cluster.part(name).start();
    await cluster.agreed(...NAMES);
    for (const name of ['rm-2', 'rm-3']) expect(putAwayNow(name)).to.equal(1);
    expect((await client.update('put', { key: 'again', value: 5 })).copies).to.be.at.least(2);
    for (const [key, value] of [
      ['before', 1],
      ['after', 4],
    ]) {
      expect((await client.query('forced', { key })).value, String(key)).to.equal(value);
    }
    expect((await client.query('get', { key: 'alone' })).value).to.equal(2);
  });
});
