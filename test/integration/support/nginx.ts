/** Runs nginx with a shipped configuration. Only its addresses, paths and certificate are replaced. */

import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, globSync, readFileSync } from 'node:fs';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { makeAuthority, makeCertificate } from '../../../lab/processes/certificates.js';
import { reservePort } from '../../../lab/processes/ports.js';
import { PACKAGE_ROOT } from '../../../src/platform/package-root.js';
import { eventually } from '../../platform/transport/support.js';

/** Undefined if nginx is not installed. */
export const nginxPath = [...(process.env.PATH ?? '').split(delimiter), '/usr/sbin']
  .map((folder) => join(folder, 'nginx'))
  .find(existsSync);

/** Returns the path of the installed mime.types, which the main file of every distribution includes. */
export function mimeTypesPath(): string {
  const { stderr } = spawnSync(nginxPath ?? 'nginx', ['-V'], { encoding: 'utf8' });
  const [, main = '/usr/local/nginx/conf/nginx.conf'] = /--conf-path=(\S+)/.exec(stderr) ?? [];
  return join(dirname(main), 'mime.types');
}

interface NginxInit {
  /** `HOST:PORT` or `ws://HOST:PORT`. */
  readonly frontends: readonly string[];
  /** A sub-path such as `/db`. */
  readonly path?: string;
  /** @default a free port */
  readonly port?: number;
  /** More configuration, such as a `server` for a page. It can use `:PORT`, public.pem and public.key. */
  readonly more?: string;
}

export interface Nginx {
  /** `https://127.0.0.1:PORT`, and the sub-path. */
  readonly url: string;
  readonly port: number;
  /** The authority of nginx's certificate, as PEM and as a file. */
  readonly ca: string;
  readonly caFile: string;
  /** The text of the access log and the error log. */
  logs(): string;
  stop(): Promise<void>;
}

/** Runs deploy/nginx.conf. */
export async function startNginx(init: NginxInit): Promise<Nginx> {
  const { frontends, path = '', port = await reservePort(), more = '' } = init;
  const site = (await readFile(new URL('deploy/nginx.conf', PACKAGE_ROOT), 'utf8')).replaceAll(
    'location /',
    `location ${path}/`,
  );
  const nginx = await startSite(
    `${site}\n${more.replaceAll(':PORT', `:${port}`)}`,
    frontends,
    port,
  );
  return { ...nginx, url: nginx.url + path };
}

/** Runs the text of a file for conf.d, with `port` in place of 443. */
export async function startSite(
  text: string,
  frontends: readonly string[],
  port: number,
): Promise<Nginx> {
  const folder = await mkdtemp(join(tmpdir(), 'hearsay-nginx-'));
  const authority = await makeAuthority('proxy authority');
  const { cert, key } = await makeCertificate(authority);
  const site = text
    .replace(/(?: +server 127\S+(.*\n))+/, (_, options: string) =>
      frontends.map((url) => `server ${url.replace('ws://', '')}${options}`).join(''),
    )
    .replace('listen 443', `listen 127.0.0.1:${port}`)
    .replaceAll(/listen \[::\].*/g, '')
    .replace(/\S+\/fullchain\.pem/, 'public.pem')
    .replace(/\S+\/privkey\.pem/, 'public.key')
    .replaceAll(/\/etc\/hearsay|\/var\/log\/nginx/g, folder);
  const spools = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi']
    .map((kind) => `${kind}_temp_path spool;`)
    .join(' ');
  const files = {
    'ca.pem': authority.cert,
    'public.pem': cert,
    'public.key': key,
    'nginx.conf': `daemon off; master_process off; pid nginx.pid; events {}
      http { access_log off; ${spools}\n${site} }`,
  };
  for (const [name, text] of Object.entries(files)) await writeFile(join(folder, name), text);
  const flags = ['-p', folder, '-e', 'error.log', '-c', 'nginx.conf'];
  const child = spawn(nginxPath ?? 'nginx', flags, { stdio: 'ignore' });
  const exited = once(child, 'exit');
  const hasStarted = (): boolean => existsSync(join(folder, 'nginx.pid'));
  await eventually(() => hasStarted() || child.exitCode !== null, 'nginx starts');
  if (!hasStarted()) throw new Error(await readFile(join(folder, 'error.log'), 'utf8'));
  return {
    url: `https://127.0.0.1:${port}`,
    port,
    ca: authority.cert,
    caFile: join(folder, 'ca.pem'),
    logs: () =>
      globSync('*.log', { cwd: folder })
        .map((name) => readFileSync(join(folder, name)))
        .join(''),
    async stop() {
      child.kill('SIGKILL');
      await exited;
      await rm(folder, { recursive: true });
    },
  };
}
