/** Starts Triplit from a folder in which its packages are installed. They are no dependency of this project. */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, existsSync, symlinkSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { SignJWT } from 'jose';
import { TabSite } from '../../lab/device/tab-site.js';
import { COMMENTS_AN_ISSUE, commentOf, issueOf } from '../../lab/device/tracker.js';
import { reservePort } from '../../lab/processes/ports.js';
import { assert } from '../../src/base/assert.js';
import { PACKAGE } from '../../src/tools/cli/package.js';
import type { Side } from './tab-turn.js';

const INSTALL = 'npm install --ignore-scripts @triplit/client@1.0.50 @triplit/server@1.1.8';

export async function startTriplit(installed: string, data: string, issues: number): Promise<Side> {
  const packages = resolve(installed, 'node_modules');
  assert(existsSync(join(packages, '@triplit/server')), `run this in ${installed}: ${INSTALL}`);
  const folder = join(data, 'triplit');
  cpSync(join(PACKAGE, 'bench/device/triplit'), folder, { recursive: true });
  symlinkSync(packages, join(folder, 'node_modules'));
  writeFileSync(join(folder, 'package.json'), '{ "type": "module" }');
  writeFileSync(join(folder, 'rows.json'), JSON.stringify(rowsOf(issues)));
  const [port, secret] = [await reservePort(), crypto.randomUUID()];
  const site = await TabSite.start("import './tab.js'", folder);
  const server = spawn(process.execPath, ['server.js', String(port), secret, 'rows.json'], {
    cwd: folder,
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  await Promise.race([once(server.stdout, 'data'), once(server, 'exit')]);
  assert(server.exitCode === null, "Triplit's server starts");
  const token = await new SignJWT({ ws: 'w' })
    .setProtectedHeader({ alg: 'HS256' })
    .sign(Buffer.from(secret));
  const address = `127.0.0.1:${port}`;
  return {
    title: 'Triplit',
    site,
    urls: [`http://${address}`, token],
    processes: [{ name: 'triplit', role: 'replica', pid: server.pid ?? 0, address }],
    stop: async () => void server.kill('SIGKILL'),
  };
}

const rowsOf = (issues: number): unknown[] =>
  Array.from({ length: issues }, (_, n) => [
    ['issues', { ws: 'w', votes: 0, ...issueOf(n) }],
    ...Array.from({ length: COMMENTS_AN_ISSUE }, (_comment, at) => [
      'comments',
      { ws: 'w', ...commentOf(n, at), id: `i${n}c${at}` },
    ]),
  ]).flat();
