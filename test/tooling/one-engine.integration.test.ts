/** The command and a service file share one engine, in a copy of the package as users install it. */

import { cpSync, mkdirSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect } from 'chai';
import { connect } from '../../src/index.js';
import { HearsayProcess } from '../tools/cli/hearsay-process.js';
import { PROJECT, ProjectCopy } from './project-copy.js';

const LIBRARY_OF_CHECKOUT = pathToFileURL(join(PROJECT, 'dist/src/library/index.js')).href;

const serviceFrom = (library: string): string => `
  import { defineService, refuse } from '${library}';
  import { z } from 'zod';
  const args = z.object({});
  const logged = { args, ordering: 'causal', logs: 'call' };
  export default defineService({
    name: 'hall', version: 1, limits: { applyMs: 1000 },
    tables: { seats: { key: { id: z.int() } } },
    queries: { clock: { args, run: () => new Date().getTime() } },
    updates: {
      book: { ...logged, apply() { throw refuse('sold out'); } },
      spin: { ...logged, apply() { for (;;); } },
    },
  });`;

describe('an installed command', () => {
  let copy: ProjectCopy;
  const program = (): string => copy.path('dist/src/program/main.js');
  const run = (words: readonly string[], env = {}, flags: readonly string[] = []) =>
    copy.run(process.execPath, [...flags, program(), ...words], { env });

  before(() => {
    copy = new ProjectCopy([
      'package.json',
      'dist/src/program',
      'dist/src/page',
      'dist/src/sqlite',
    ]);
    cpSync(join(PROJECT, 'dist/src/library'), copy.path('dist/src/library'), {
      recursive: true,
      filter: (path) => !path.endsWith('.map'),
    });
    copy.linkModules();
    // The service's folder has another build of the same release.
    mkdirSync(copy.path('app/node_modules'), { recursive: true });
    symlinkSync(PROJECT, copy.path('app/node_modules/hearsay'), 'junction');
    copy.write('app/package.json', '{ "type": "module" }');
    for (const name of ['hall.js', 'hall.ts']) copy.write(`app/${name}`, serviceFrom('hearsay'));
  });

  after(async () => {
    await HearsayProcess.endAll();
    copy.remove();
  });

  it('refuses a service that another copy has built', async () => {
    copy.write('app/by-path.js', serviceFrom(LIBRARY_OF_CHECKOUT));
    const { status, stderr } = await run(['help', '--service', 'app/by-path.js']);
    expect(status).to.equal(2);
    expect(stderr).to.match(/hall imports a second copy of hearsay: .*import it as 'hearsay'/);
  });

  it('gives its engine to TypeScript and to CommonJS', async () => {
    const required = serviceFrom('hearsay')
      .replaceAll(/import (\{.*\}) from ('\w+')/g, 'const $1 = require($2)')
      .replace('export default', 'module.exports =');
    copy.write('app/hall.cjs', required);
    for (const file of ['app/hall.ts', 'app/hall.cjs']) {
      const { stdout, stderr } = await run(['help', '--service', file]);
      expect(stdout, stderr).to.match(/^hall, version 1/);
    }
  });

  it('says how to install Kysely if the service lacks it', async () => {
    const hook = `process.getBuiltinModule('node:module').registerHooks({
      resolve: (specifier, context, next) => next(specifier === 'kysely' ? 'left-out' : specifier, context),
    });`;
    copy.write('no-kysely.cjs', hook);
    for (const file of ['app/typed.js', 'app/typed.ts']) {
      copy.write(file, `import 'hearsay/kysely';${serviceFrom('hearsay')}`);
      const { stderr } = await run(['help', '--service', file], {}, [
        '--require',
        './no-kysely.cjs',
      ]);
      expect(stderr).to.match(/run "npm install kysely" in .*app$/m);
    }
  });

  it("loads no engine for a client's command", async () => {
    const hook = `process.getBuiltinModule('node:module').registerHooks({ load(url, context, next) {
      const loaded = next(url, context);
      console.error(...(String(loaded.source).match(/(?<=^\\/\\/ )src\\/\\S+/gm) ?? []));
      return loaded;
    } });`;
    copy.write('list-modules.cjs', hook);
    for (const command of ['query', 'update']) {
      const words = [command, 'any', '--frontend', '127.0.0.1:1', '--timeout', '1'];
      const { stderr } = await run(words, {}, ['--require', './list-modules.cjs']);
      expect(stderr).to.include('src/tools/commands/operation.ts').and.not.include('src/engine/');
    }
  });

  it('uses its compile cache, and runs with a damaged one', async () => {
    const version = () => run(['--version'], { NODE_DEBUG_NATIVE: 'COMPILE_CACHE' });
    const first = await version();
    expect((await version()).stderr).to.match(/library.main-\w+\.js was accepted/);
    const entries = readdirSync(copy.path('dist/cache'), { recursive: true, withFileTypes: true });
    for (const entry of entries.filter((each) => each.isFile()))
      writeFileSync(join(entry.parentPath, entry.name), 'not what V8 made');
    expect(await version()).to.include({ status: 0, stdout: first.stdout });
  });

  it('names an old Node.js before it loads the package', async () => {
    copy.write('old.cjs', "Object.defineProperty(process.versions, 'node', { value: '20.19.0' });");
    const { status, stderr } = await run(['--version'], {}, ['--require', './old.cjs']);
    expect(status).to.equal(4);
    expect(stderr).to.include('Node.js 26 or newer is needed, this is 20.19.0');
  });

  describe('that serves a service file', () => {
    let url = '';
    let client: Awaited<ReturnType<typeof connect>>;

    before(async () => {
      class Installed extends HearsayProcess {
        static override readonly program = program();
      }
      const server = new Installed(
        ...['serve', '--name', 'rm-1', '--init', '--data', copy.path('data')],
        ...['--listen', '127.0.0.1:0', '--client-listen', '127.0.0.1:0'],
        ...['--service', copy.path('app/hall.js')],
      );
      [, url = ''] = await server.untilSaid(/-fe: is ready at (\S+)/);
      client = await connect([url], { user: 'ann' });
    });
    after(() => client.close());

    it('reports the message of a thrown refusal', async () => {
      const error = await client.update('book', {}).catch((thrown: unknown) => thrown);
      expect(error).to.have.property('message').that.includes('sold out');
    });

    it('has a running clock after it has stopped an update', async () => {
      const error = await client.update('spin', {}).catch((thrown: unknown) => thrown);
      expect(error).to.have.property('code', 'TOO_LARGE');
      const askedMs = Date.now();
      expect((await client.query('clock', {})).value).to.be.at.least(askedMs);
    });

    it('keeps serving after an installation has replaced its chunks', async () => {
      rmSync(copy.path('dist/src/library'), { recursive: true });
      const metrics = await fetch(`${url.replace('ws', 'http')}/metrics`);
      expect(await metrics.text()).to.include('hearsay_');
    });
  });
});
