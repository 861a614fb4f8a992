/** Every form of a service's file gives the same service, by every way of loading it. */

import {
  appendFileSync,
  chmodSync,
  mkdtempSync,
  readdirSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect } from 'chai';
import type { Service } from '../../../src/engine/service/define.js';
import { openSqlDatabase } from '../../../src/engine/sqlite/sql-database.js';
import { connect } from '../../../src/index.js';
import type { Scheduler } from '../../../src/platform/ports/scheduler.js';
import { followSources } from '../../../src/tools/reload/sources.js';
import type { CompiledService } from '../../../src/tools/service-file/compiled.js';
import { loadCompiled, loadService } from '../../../src/tools/service-file/own-service.js';
import { hearsay, HearsayProcess } from '../cli/hearsay-process.js';
import { type Form, FORMS, sourceOf, writeProject } from './forms.js';

/** Its timers never fire, so the watch ends after the first compilation. */
const STILL = { monotonicMs: () => 0, after: () => ({ cancel() {} }) } as unknown as Scheduler;

const watchedVersionOf = (file: string): Promise<CompiledService> =>
  new Promise((resolve, reject) => {
    void followSources(file, [], STILL, (compilation) =>
      'problem' in compilation
        ? reject(new Error(compilation.problem))
        : resolve(compilation.compiled),
    );
  });

async function valuesOf(service: Service): Promise<unknown> {
  const db = await openSqlDatabase();
  try {
    return service.query(db, 'values', {}, '');
  } finally {
    db.close();
  }
}

describe('loading a service file', () => {
  let parent: string;

  before(() => {
    parent = mkdtempSync(join(tmpdir(), 'hearsay-forms-'));
  });

  afterEach(() => HearsayProcess.endAll());

  after(() => rmSync(parent, { recursive: true, force: true }));

  const LOADERS: Readonly<Record<string, (forms: Form[]) => Promise<Service>>> = {
    'from its path': (forms) => loadService(writeProject(parent, forms)),
    watched: async (forms) => loadCompiled(await watchedVersionOf(writeProject(parent, forms))),
  };
  const BUNDLERS: typeof LOADERS = {
    'as TypeScript': (forms) => loadService(writeProject(parent, forms, 'forms.ts')),
    'watched, after a broken save': async (forms) => {
      const file = writeProject(parent, forms);
      const version = await watchedVersionOf(file);
      appendFileSync(file, 'throw new Error("this is the later version");');
      return loadCompiled(version);
    },
  };

  for (const [name, form] of Object.entries(FORMS)) {
    it(`supports ${name}`, async () => {
      const ways = { ...LOADERS, ...(form.inBundle === 'never' ? {} : BUNDLERS) };
      for (const [way, load] of Object.entries(ways))
        expect(await valuesOf(await load([form])), way).to.deep.equal([7]);
    });
  }

  it('supports a service in CommonJS, also in a folder without packages', async () => {
    const text = sourceOf([{ value: '7' }])
      .replaceAll(/import (.*) from (.*);/g, 'const $1 = require($2);')
      .replace('export default', 'module.exports =');
    for (const folder of [dirname(writeProject(parent, [])), parent]) {
      const [direct, watched] = [join(folder, 'direct.cjs'), join(folder, 'watched.cjs')];
      for (const file of [direct, watched]) writeFileSync(file, text);
      expect(await valuesOf(await loadService(direct))).to.deep.equal([7]);
      expect(await valuesOf(await loadCompiled(await watchedVersionOf(watched)))).to.deep.equal([
        7,
      ]);
    }
  });

  it('leaves a file to Node.js if its `require` never runs and its bundle fails', async () => {
    const unused = { value: `true ? 7 : require('fs')` };
    const forms = [FORMS['a computed import'] as Form, unused];
    for (const load of Object.values(LOADERS))
      expect(await valuesOf(await load(forms))).to.deep.equal([7, 7]);
  });

  it('reports the same syntax error by every way', async () => {
    for (const load of Object.values(LOADERS)) {
      const error = await load([{ value: ';' }]).catch((thrown: unknown) => thrown);
      expect(String(error)).to.match(/cannot be loaded: .*forms\.js:5:23: Unexpected ";"$/);
    }
  });

  const LISTEN = ['--listen', '127.0.0.1:0'];
  const addressOf = async (process: HearsayProcess, name: string): Promise<string> =>
    (await process.untilSaid(new RegExp(`^${name}: is ready at ws:..(\\S+)`, 'm')))[1] ?? '';

  it('warns of quoted text at the start of a replica, before any call', async () => {
    const file = writeProject(parent, [{ value: '7' }]);
    appendFileSync(
      file,
      `\nexport const read = (db) => db.all('SELECT 1 WHERE "visibleTo" <> 0');`,
    );
    const flags = ['--name', 'a', '--init', '--ephemeral', '--service', file, ...LISTEN];
    await new HearsayProcess('replica', ...flags).untilSaid(/forms.js:.*"visibleTo" is no column/);
  });

  /** Each starts a cluster with the service in `file`, and returns the addresses of its front ends. */
  const COMMANDS: Readonly<
    Record<string, (file: string, data: string) => Promise<readonly string[]>>
  > = {
    'import, and up': async (file, data) => {
      const place = ['--service', file, '--data', data];
      const imported = await hearsay('import', join(dirname(file), 'initial'), ...place);
      expect(imported.status, imported.stderr).to.equal(0);
      const up = new HearsayProcess('up', '1', '1', '--no-client', ...place);
      await up.untilSaid(/^ready$/m);
      return up.urls('fe');
    },
    'up --watch, after a save': async (file, data) => {
      const up = new HearsayProcess('up', '1', '1', '--watch', '--service', file, '--data', data);
      await up.untilSaid(/^ready$/m);
      appendFileSync(file, '// saved');
      await up.untilSaid(/^reloaded/m);
      return up.urls('fe');
    },
    serve: async (file) => {
      const flags = ['--init', '--ephemeral', ...LISTEN, '--client-listen', '127.0.0.1:0'];
      const serve = new HearsayProcess('serve', '--name', 'a', '--service', file, ...flags);
      return [await addressOf(serve, 'a-fe')];
    },
    'replica and frontend': async (file) => {
      const flags = ['--service', file, ...LISTEN];
      const replica = new HearsayProcess(
        'replica',
        '--name',
        'a',
        '--init',
        '--ephemeral',
        ...flags,
      );
      const member = ['--join', await addressOf(replica, 'a')];
      return [
        await addressOf(new HearsayProcess('frontend', '--name', 'b', ...member, ...flags), 'b'),
      ];
    },
  };

  // One project needs the compiler, and the other works only without it. The commands take turns.
  for (const [index, [command, start]] of Object.entries(COMMANDS).entries()) {
    const [leftOut, kind] = index % 2 === 0 ? ['never', 'bundled'] : ['only', 'unbundled'];
    it(`supports all ${kind} forms under ${command}, and writes nothing beside them`, async () => {
      const forms = Object.values(FORMS).filter(({ inBundle }) => inBundle !== leftOut);
      const file = writeProject(parent, forms);
      const folder = dirname(file);
      const listed = readdirSync(folder);
      chmodSync(folder, 0o555);
      try {
        const client = await connect(await start(file, `${folder}-data`));
        const { value } = await client.query('values');
        await client.close();
        expect(value).to.deep.equal(forms.map(() => 7));
        expect(readdirSync(folder)).to.deep.equal(listed);
      } finally {
        chmodSync(folder, 0o755);
      }
    });
  }
});
