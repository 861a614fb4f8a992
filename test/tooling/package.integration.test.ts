/** This project as a package in somebody else's. */

import { execFile } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, rmSync, statSync, symlinkSync } from 'node:fs';
import { join, posix } from 'node:path';
import { promisify } from 'node:util';
import { expect } from 'chai';
import * as inBrowser from '../../src/browser.js';
import { prose, read } from '../docs/pages.js';
import { PROJECT, ProjectCopy } from './project-copy.js';

/** Makes what the real build makes, as far as anybody looks. */
const BUILD = `import { mkdirSync, writeFileSync } from 'node:fs';
mkdirSync('dist/src/program', { recursive: true });
writeFileSync('dist/src/program/main.js', '');
writeFileSync('dist/.built', '');
`;

const MANIFEST = {
  ...{ name: 'hearsay', version: '1.0.0', files: ['dist'] },
  scripts: { prepare: 'node scripts/prepare.mjs' },
};

describe('npm', () => {
  let project: ProjectCopy;
  const npm = async (words: string, cwd = project.folder): Promise<void> => {
    const options = ['--offline', '--no-audit', '--no-fund', `--cache=${project.path('cache')}`];
    const done = await project.run('npm', [...words.split(' '), ...options], { cwd });
    expect(done.status, done.stderr).to.equal(0);
  };
  const isBuilt = (at = project.folder): boolean =>
    existsSync(join(at, 'dist/src/program/main.js'));

  beforeEach(() => {
    project = new ProjectCopy(['scripts/prepare.mjs']);
    project.write('scripts/build.mjs', BUILD);
    project.write('package.json', JSON.stringify(MANIFEST));
    project.write('src/index.ts', '');
    project.write('db/data.csv', '');
  });
  afterEach(() => project.remove());

  it('installs the packages of a checkout without building it', async () => {
    await npm('install');
    await npm('ci');
    expect(isBuilt()).to.equal(false);
  });

  it('accepts every dependency on the oldest Node that the package promises', async () => {
    const manifest = JSON.parse(read('package.json')) as { engines: { node: string } };
    const oldest = manifest.engines.node.replace('>=', '');
    const selector = `.prod:attr(engines, [node]):not(:semver(${oldest}, :attr(engines, [node])))`;
    const { stdout } = await project.run('npm', ['query', selector], { cwd: PROJECT });
    expect((JSON.parse(stdout) as { name: string }[]).map(({ name }) => name)).to.deep.equal([]);
  });

  it('links to a package that was unpacked, which has nothing to build', async () => {
    rmSync(project.path('src'), { recursive: true });
    project.write('user/package.json', '{}');
    await npm(`install ${project.folder}`, project.path('user'));
    expect(isBuilt()).to.equal(false);
  });

  it('builds what it packs, links, and installs from a folder or from Git', async () => {
    const user = project.path('user');
    mkdirSync(user);
    project.write('user/package.json', '{}');
    project.write('.gitignore', 'dist\nuser\ncache\nnode_modules\n');
    const git = ['-c', 'user.name=a', '-c', 'user.email=a@a.invalid'];
    for (const words of [
      ['init', '-q'],
      ['add', '.'],
      [...git, 'commit', '-qm', 'All'],
    ]) {
      expect((await project.run('git', words)).status).to.equal(0);
    }
    await npm(`install git+file://${project.folder}`, user);
    expect(isBuilt(join(user, 'node_modules/hearsay'))).to.equal(true);
    expect(isBuilt(), 'only the copy is built').to.equal(false);
    for (const [words, cwd] of [
      ['pack', project.folder],
      [`install ${project.folder}`, user],
    ] as const) {
      rmSync(project.path('dist'), { recursive: true, force: true });
      await npm(words, cwd);
      expect(isBuilt(), words).to.equal(true);
    }
  });
});

/** What people write who know their service, and what those have always written who do not say it. */
const USE = `
import { connect, defineQuery, defineService, defineUpdate, hungry, kv, movies, refuse } from 'hearsay';
import type { Client, MergedDatabase, Service, Update } from 'hearsay';
import { checkConvergence, simulate } from 'hearsay/testing';
import type { Workload } from 'hearsay/testing';
import { z } from 'zod';

const args = z.object({ show: z.string(), seats: z.number().default(1) });
export const left = defineQuery({ about: '', args, run: (db) => db.get<{ n: number }>('')?.n ?? refuse('') });
export const look = defineUpdate({
  about: '', ordering: 'forced', args, lookup: { found: z.object({ hall: z.string() }), look: async () => ({ hall: '' }) },
  apply: (db, { show, hall }) => ({ changed: db.run(show + hall) }),
});
export const closed = { ...look, check: () => refuse('closed') };
export const timed = { about: '', ordering: 'forced', args, apply: (_db, _args, { timeMs }) => timeMs } satisfies Update<typeof args>;
export const patchOf = (db: MergedDatabase<{}>) => db.patch;
export const tickets = defineService({
  name: 'tickets', version: 1, schema: {}, visibleState: [],
  queries: { left, all: { about: '', args: z.object({}), run: () => ['Lear'] } },
  updates: {
    look,
    buy: { about: '', ordering: 'forced', args, apply: (db, { seats }) => (seats > 9 ? refuse('') : { ticket: seats }) },
    clap: { about: '', ordering: 'causal', args, apply: (db, { show }, { stamp }) => db.run(show + stamp) },
  },
});

export const client = await connect<typeof tickets>('ws://127.0.0.1:7100');
export const bought: number | undefined = (await client.update('buy', { show: 'Lear' })).result?.ticket;
export const nothing: null = (await client.update('clap', { show: 'Lear' }, { minCopies: 2 })).result;
export const titles: string[] = (await client.query('all')).value;
export const seats: number = (await client.query('left', { show: 'Lear' })).value;
// @ts-expect-error: there is no such update
await client.update('buyy', { show: 'Lear' });
// @ts-expect-error: it has no such argument
await client.update('buy', { shwo: 'Lear' });
// @ts-expect-error: it needs one
await client.update('buy');

export const workload: Workload<typeof tickets> = {
  makeUpdate: (random) =>
    random.pick([
      { operation: 'buy', args: { show: 'Lear', seats: 1 + random.below(3) } },
      { operation: random.pick(['look', 'clap']), args: { show: 'Lear' }, user: 'ann' },
    ]),
  promises: { 'no seat is sold twice': (ask) => ask('left', { show: 'Lear' }) >= 0 && ask('all').length < 9 },
};
export const tried: number = (await simulate(tickets, workload, { seeds: 3 })).updates;
await checkConvergence(tickets, workload);
// @ts-expect-error: there is no such update
await simulate(tickets, { makeUpdate: () => ({ operation: 'buyy', args: { show: 'Lear' } }) });
// @ts-expect-error: there is no such query
await simulate(tickets, { ...workload, promises: { all: (ask) => ask('lefft') } });

export const plain: Client = client;
export const untyped = await connect(['ws://127.0.0.1:7100'], { user: 'ann' });
await untyped.update('sett', { kez: 1 });
export const answer = await untyped.query('x');
export const { operations, status, watch, retire } = untyped;
const labelsOfVersion020 = { primary: 'leads', backup: 'follows' };
export const reported = await status();
export const labels = reported.members.map(({ role }) => role && labelsOfVersion020[role]);
const isBranch = ({ role }: import('hearsay').MemberStatus) => role === 'branch';
export const branchesOfVersion030 = [...reported.members, ...(reported.branch ? [reported.branch] : [])].filter(isBranch);
export const ownClient = (fixed: import('hearsay').ClusterStatus): Client => ({ ...untyped, status: async () => fixed });
export const described = operations.map((operation) => operation.arguments);
export const { apply, seed, query } = kv;
export const all = { ...kv };
export const services: Service[] = [kv, movies, hungry, tickets];
export const byName = new Map([['kv', kv], ['movies', movies]]);
export let chosen = kv;
chosen = movies;
`;

const USE_HOOKS = `
import type { kv } from 'hearsay';
import { openStore } from 'hearsay/offline';
import { createHooks } from 'hearsay/react';
import { createElement } from 'react';

export const { StoreProvider, useQuery, useUpdate, useStatus, useStore } = createHooks((user) =>
  openStore<typeof kv>('/db', { storage: 'kv', user }),
);
export const count: number | undefined = useQuery('count', useStore() ? { key: 'a' } : 'skip').value;
export const keys: string[] | undefined = useQuery('scan', { prefix: '' }).value?.map(({ key }) => key);
const outcome = await useStore()?.outcome(await useUpdate('take')({ key: 'a', amount: 1 }, { dependsOn: '' }));
export const taken: number | undefined = outcome?.outcome === 'done' ? outcome.result?.taken : 0;
export const isOpening: boolean = useStatus().connection === 'opening';
export const handWrittenStatus: import('hearsay/offline').StoreStatus =
  { connection: 'offline', offlineReason: null, pending: [], waiting: [], failed: [], lost: [], error: null };
createElement(StoreProvider, { user: null });
// @ts-expect-error: the value is a number
export const text: string | undefined = useQuery('count', { key: 'a' }).value;
// @ts-expect-error: there is no such query
useQuery('add', { key: 'a' });
// @ts-expect-error: the query needs arguments
useQuery('count');
// @ts-expect-error: the amount is a number
await useUpdate('add')({ key: 'a', amount: '1' });

export const loose = createHooks((user, { token }: { token: string }) => openStore('/db', { storage: 'any', user, token }));
loose.useQuery('anything');
export const store = await openStore('/db', { storage: 'any' });
createElement(loose.StoreProvider, { user: 'ann', token: '' });
// @ts-expect-error: the opening function needs the token
createElement(loose.StoreProvider, { user: 'ann' });
`;

const USE_IN_PAGE = `
import { connect, defineService, HearsayError, type kv, type PageClient, startCluster } from 'hearsay';
import { z } from 'zod';

export const shows = defineService({
  name: 'shows', version: 1, schema: {}, visibleState: [], updates: {},
  queries: { all: { about: '', args: z.object({}), run: () => ['Lear'] } },
});
export const titles: string[] = (await (await connect<typeof shows>('/db')).query('all')).value;
export const count: number = (await (await connect<typeof kv>('/db')).query('count', { key: 'a' })).value;
export const client: PageClient = await connect('/db');
export const isOurs = (error: unknown): boolean => error instanceof HearsayError;
// @ts-expect-error: a browser runs no cluster
await startCluster({ service: shows });
`;

/** Two modules may share a name only if it is the same thing in both. */
const EXPORT_ALL = ['', '/offline', '/device', '/testing']
  .map((path) => `export * from 'hearsay${path}';`)
  .join('\n');

/** Uses each value that a page can import. */
const USE_ALL_IN_PAGE = `import * as hearsay from 'hearsay';
export const values: unknown[] = [${Object.keys(inBrowser)
  .map((name) => `hearsay.${name}`)
  .join()}];`;

interface PackedFile {
  readonly path: string;
  readonly size: number;
}

let listing: Promise<readonly PackedFile[]> | undefined;

/** The files that a user gets. */
const packed = (): Promise<readonly PackedFile[]> => (listing ??= listPacked());

async function listPacked(): Promise<readonly PackedFile[]> {
  const words = ['pack', '--dry-run', '--json', '--ignore-scripts'];
  const { stdout } = await promisify(execFile)('npm', words, { cwd: PROJECT });
  const [made] = JSON.parse(stdout) as readonly { readonly files: readonly PackedFile[] }[];
  return made?.files ?? [];
}

describe('the files of the package', () => {
  it('have all that its pages link to, and no test, source, map or code cache', async () => {
    const paths = (await packed()).map(({ path }) => path);
    const links = paths
      .filter((path) => path.endsWith('.md'))
      .flatMap((page) =>
        [...prose(page).matchAll(/\]\((?!https?:|#)([^)#\s]+)/g)].map(([, link = '']) =>
          posix.join(posix.dirname(page), link),
        ),
      );
    expect(links.length).to.be.greaterThan(200);
    // A folder is there where a file in it is. Tests and the course's functions stay with the source.
    const isThere = (link: string): boolean =>
      /^(test|src|lab)\//.test(link) ||
      paths.some((path) => `${path}/`.startsWith(posix.join(link, '/')));
    expect(links.filter((link) => !isThere(link))).to.deep.equal([]);
    expect(
      paths.filter((path) => /^(src|test|lab|dist\/(test|lab))\/|\.map$|\.cjs\./.test(path)),
    ).to.deep.equal([]);
  });
});

describe('a browser', () => {
  it('loads no more of the schemas than it uses', () => {
    const { size } = statSync(join(PROJECT, 'dist/src/page/files/page.js'));
    expect(size).to.be.within(100_000, 450_000);
  });
});

describe('the types of the package', () => {
  let user: ProjectCopy;

  before(async () => {
    user = new ProjectCopy([]);
    for (const { path } of await packed()) {
      cpSync(join(PROJECT, path), user.path(`node_modules/hearsay/${path}`));
    }
    for (const name of ['zod', '@types', 'undici-types']) {
      symlinkSync(join(PROJECT, 'node_modules', name), user.path(`node_modules/${name}`));
    }
    user.write('package.json', '{"type":"module"}');
    user.write('use.ts', USE);
    user.write('hooks.ts', USE_HOOKS);
    user.write('page.ts', USE_IN_PAGE);
    user.write('shared.ts', EXPORT_ALL);
    user.write('values.ts', USE_ALL_IN_PAGE);
  });
  after(() => user.remove());

  async function expectCompiles(options: string): Promise<void> {
    const strict = '--strict --declaration --skipLibCheck false --exactOptionalPropertyTypes';
    const words = `${strict} --outDir out ${options}`.split(' ');
    const compiler = join(PROJECT, 'node_modules/typescript/bin/tsc');
    const compiled = await user.run(process.execPath, [compiler, ...words]);
    expect(compiled.stdout).to.equal('');
    expect(compiled.status).to.equal(0);
  }

  it('are whole in a strict project that writes declarations, and follow from the service', () =>
    expectCompiles('--module nodenext --target es2022 --types node use.ts hooks.ts shared.ts'));

  it('describe services under the condition `browser` too', () =>
    expectCompiles(
      '--module preserve --target esnext --customConditions browser page.ts hooks.ts shared.ts values.ts',
    ));

  it('are listed for `moduleResolution: node10`, which ignores `exports`', () => {
    const { exports, typesVersions } = JSON.parse(read('package.json')) as {
      readonly exports: Record<string, { readonly types: string }>;
      readonly typesVersions: unknown;
    };
    const subpaths = Object.entries(exports)
      .filter(([path]) => !/\.(json|wasm)?$/.test(path))
      .map(([path, { types }]) => [path.slice('./'.length), [types]] as const);
    expect(typesVersions).to.deep.equal({ '*': Object.fromEntries(subpaths) });
  });
});
