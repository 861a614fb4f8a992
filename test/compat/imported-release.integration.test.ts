/** This build's command serves a project that imports the build in PREVIOUS_RELEASE. */

import { mkdirSync, readFileSync, realpathSync, symlinkSync, writeFileSync } from 'node:fs';
import { basename, join, resolve } from 'node:path';
import { expect } from 'chai';
import { reservePorts } from '../../lab/processes/ports.js';
import { HEARSAY_VERSION } from '../../src/compat/release.js';
import { connect } from '../../src/index.js';
import { ROOT } from '../docs/pages.js';
import { Installation } from './installation.js';

const BUILD = process.env['PREVIOUS_RELEASE'];

/** The query shows which copy each import has got. Both copies may have the same version, so a stack tells them apart. */
const SERVICE = `
import { defineService } from 'hearsay';
import * as typed from 'hearsay/kysely';
import { z } from 'zod';
let isPrevious;
try { defineService({}); } catch ({ stack }) { isPrevious = stack.includes(${JSON.stringify(`${basename(realpathSync(BUILD ?? ROOT))}/dist/`)}); }
const service = defineService({
  name: 'own', edition: 3, tables: { notes: { key: { id: z.string() } } }, updates: {},
  queries: { release: { args: z.object({}), run: () => [service.release ?? 'earlier', isPrevious, Object.keys(typed).length > 0] } },
});
export default service;`;

const entryOf = (build: string): string =>
  readFileSync(join(build, 'dist/src/library/index.js'), 'utf8');

describe('a service that imports the build in PREVIOUS_RELEASE', function () {
  this.timeout(120_000);
  let project: Installation;

  beforeEach(function () {
    if (BUILD === undefined) this.skip();
    project = new Installation(ROOT, resolve(BUILD));
    symlinkSync(join(ROOT, 'node_modules/kysely'), project.path('node_modules/kysely'), 'junction');
  });
  afterEach(() => project?.close());

  async function serve(file: string, files: Record<string, string>) {
    mkdirSync(project.path('node_modules/shop'));
    for (const [name, text] of Object.entries(files)) writeFileSync(project.path(name), text);
    const flags = ['--init', '--service', project.path(file), '--data', project.path('data')];
    const server = await project.serve('a', await reservePorts(2), flags);
    const client = await connect(server.url, { user: 'ann' });
    const { value } = await client.query('release', {});
    await client.close();
    return {
      value,
      log: server.process.stderr,
      status: await project.run('status', '--frontend', server.url),
    };
  }

  const FORMS: Record<string, [string, Record<string, string>]> = {
    JavaScript: ['own.mjs', { 'own.mjs': SERVICE }],
    TypeScript: ['own.ts', { 'own.ts': SERVICE }],
    'a package': [
      'own.mjs',
      {
        'own.mjs': "export { default } from 'shop/own.mjs';",
        'node_modules/shop/own.mjs': SERVICE,
      },
    ],
  };

  for (const [form, [file, files]] of Object.entries(FORMS)) {
    it(`runs on the engine of the command, as ${form}`, async () => {
      const { value, log, status } = await serve(file, files);
      // Right after a release, both copies are equal, and the command keeps the import.
      const isSameBuild = entryOf(BUILD ?? '') === entryOf(ROOT);
      expect(value).to.deep.equal([HEARSAY_VERSION, isSameBuild, true]);
      expect(log + status).not.to.include('which the service imports');
    });
  }

  it('is named in the log and in the status, if its import cannot be replaced', async () => {
    const source = SERVICE.replace(
      "'hearsay'",
      "'./node_modules/hearsay/dist/src/library/index.js'",
    )
      // The previous release may have this build's version.
      .replace('default service', "default { ...service, release: '0.6.9' }");
    const { value, log, status } = await serve('own.mjs', { 'own.mjs': source });
    expect(value).to.have.property('1', true);
    for (const text of [log, status])
      expect(text).to.include('runs the service on the engine of hearsay 0.6.9');
  });
});
