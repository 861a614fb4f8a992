/**
 * Replicas and front ends that are started too early, twice, or where they do not belong, and programs that
 * are upgraded one at a time (SCENARIO 25): whoever may wait does, and says for what; all others end with a
 * status and words that say why, and the cluster does not notice.
 */

import { cpSync, mkdirSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect } from 'chai';
import { ProcessCluster } from '../../lab/processes/cluster.js';
import type { Client, MemberStatus } from '../../src/client/api.js';
import { until } from '../../lab/processes/until.js';
import { CLUSTER_VERSIONS } from '../../src/compat/release.js';

const SHIPPED = fileURLToPath(new URL('../../../db/hungry/', import.meta.url));

const NAMES = ['rm-1', 'rm-2', 'rm-3'] as const;

/** Longer than it takes to start all of them. */
const TIMEOUT_MS = 60_000;
const [, NEWEST] = CLUSTER_VERSIONS;

describe('parts that are started in a cluster of hungry', () => {
  let cluster: ProcessCluster;
  let admin: Client;

  /** One front end, then three replicas; the one that founds runs an older program. */
  before(async () => {
    const wanted = {
      replicas: 9,
      frontends: 1,
      service: 'hungry',
      meet: 'join',
      founders: 3,
    } as const;
    cluster = await ProcessCluster.open(wanted);
    cluster.part('fe-1').start();
  });

  after(() => cluster.close());

  async function reports(): Promise<readonly (MemberStatus & { clusterVersion?: number })[]> {
    return (await admin.status()).members;
  }

  it('scenario 25: a front end that is there first waits, says for what, and serves who has waited with it', async () => {
    await until('fe-1 to wait', async () => (await cluster.part('fe-1').readiness()) !== '');
    expect(await cluster.part('fe-1').readiness()).to.match(
      /^not ready: waits for a replica at 127\.0\.0\.1:/,
    );
    admin = await cluster.client([], { user: 'admin', timeoutMs: TIMEOUT_MS });
    const asked = admin.update('setMotd', { text: 'asked before there was a replica' });
    for (const name of NAMES) cluster.part(name).start();
    expect((await asked).copies).to.be.at.least(1);
    await cluster.ready('fe-1', ...NAMES);
    await cluster.agreed(...NAMES);
  });

  it('scenario 25: a founder that restarts with --init does not found anew', async () => {
    const before = await reports();
    expect(await cluster.part('rm-1').end()).to.include({ exitStatus: 0 });
    cluster.part('rm-1').start();
    await until('the newest version everywhere', async () =>
      (await reports()).every(({ clusterVersion }) => clusterVersion === NEWEST),
    );
    const after = await cluster.agreed(...NAMES);
    expect(after.map(({ id }) => id)).to.deep.equal(before.map(({ id }) => id));
    expect(cluster.part('rm-1').said.match(/has founded cluster/g)).to.have.length(1);
  });

  it('scenario 25: strangers and copies end with a status and words, and the cluster goes on', async () => {
    const elsewhere = (name: string): string => join(cluster.dataDir, `of-${name}`);
    const menu = join(elsewhere('importer'), 'source');
    mkdirSync(menu, { recursive: true });
    cpSync(SHIPPED, menu, { recursive: true });
    const dishes = await readFile(join(menu, 'menu.csv'), 'utf8');
    await writeFile(join(menu, 'menu.csv'), dishes.replace('475,60', '475,61'));
    // As it is while it runs: this moment is as good as any other one.
    cluster.part('rm-3').freeze();
    cpSync(join(cluster.dataDir, 'rm-3'), join(elsewhere('copy'), 'rm-3'), { recursive: true });
    cluster.part('rm-3').thaw();

    const strangers: readonly Stranger[] = [
      {
        ...{ key: 'other-service', name: 'rm-5', service: 'kv', status: 4 },
        words: /rm-5 cannot join: at rm-\d: the peer runs service hungry, this process kv/,
      },
      {
        ...{ key: 'importer', name: 'rm-6', more: ['--import', menu], status: 2 },
        words: /rm-6 cannot join: .*initial state [0-9a-f]{8,}, .* began with [0-9a-f]{8,}/,
      },
      {
        ...{ key: 'namesake', name: 'rm-2', status: 4 },
        words: /rm-2 cannot join: DUPLICATE_NAME: rm-2 is the name of rm-2\.\w+/,
      },
      {
        ...{ key: 'copy', name: 'rm-3', status: 4 },
        // The second where the original has promised more since: its copy begins anew, and finds it there.
        words: new RegExp(
          `is running at ${cluster.addressOf('rm-3')}, this one is at 127\\.0\\.0\\.1:\\d+; a copy of a data directory|` +
            'rm-3 cannot join: DUPLICATE_NAME: rm-3 is the name of rm-3',
        ),
      },
      {
        ...{ key: 'second', name: 'rm-1', data: cluster.dataDir, status: 4 },
        words: /rm-1.* is in use by another process/,
      },
    ];
    const endings = strangers.map(
      async ({ key, name, service = 'hungry', data = elsewhere(key), more = [] }, index) => {
        const part = cluster.stranger(`rm-${NAMES.length + 1 + index}`, { name, service, data });
        part.start(...more);
        const { exitStatus } = await part.ended();
        return { exitStatus, printed: part.printed };
      },
    );
    for (const [index, { exitStatus, printed }] of (await Promise.all(endings)).entries()) {
      const { key = '', status, words } = strangers[index] ?? {};
      expect(printed, key).to.match(words ?? /^$/);
      expect(exitStatus, `${key}: ${printed}`).to.equal(status);
    }
    await admin.update('setMotd', { text: 'still here' });
    await cluster.ready('fe-1', ...NAMES);
    await cluster.agreed(...NAMES);
  });
});

interface Stranger {
  /** What this test calls it. */
  readonly key: string;
  readonly name: string;
  readonly service?: string;
  readonly data?: string;
  readonly more?: readonly string[];
  /** Exit status. */
  readonly status: number;
  readonly words: RegExp;
}
