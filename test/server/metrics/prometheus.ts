/** Prometheus itself and its promtool (Debian: `prometheus`), which judge what this program has for them. */

import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { until } from '../../../lab/processes/until.js';
import { reservePort } from '../../../lab/processes/ports.js';

const HOST = '127.0.0.1';

/** Without it these tests are left out. */
export const isInstalled = (process.env['PATH'] ?? '')
  .split(delimiter)
  .some((folder) => existsSync(join(folder, 'promtool')));

/** Runs promtool; answers its exit status and all that it said. */
export function promtool(words: readonly string[], input = ''): { status: number; said: string } {
  const { status, stdout, stderr } = spawnSync('promtool', words, { input, encoding: 'utf8' });
  return { status: status ?? -1, said: `${stdout}${stderr}` };
}

/** One series of an answer. */
export interface Found {
  readonly metric: Readonly<Record<string, string>>;
  readonly value: readonly [atSeconds: number, value: string];
}

export interface ScrapeAccess {
  /** The CA certificate, as PEM. */
  readonly ca: string;
  readonly token: string;
}

export class RealPrometheus {
  readonly #child: ChildProcess;
  readonly #address: string;
  readonly #folder: string;

  /** Starts one that asks these processes, `HOST:PORT`, twice a second, under one job. */
  static async start(
    job: string,
    targets: readonly string[],
    { ca, token }: ScrapeAccess,
  ): Promise<RealPrometheus> {
    const port = await reservePort();
    const folder = await mkdtemp(join(tmpdir(), 'hearsay-prometheus-'));
    const caFile = join(folder, 'ca.pem');
    await writeFile(caFile, ca);
    const access = {
      scheme: 'https',
      tls_config: { ca_file: caFile },
      authorization: { credentials: token },
    };
    const settings = {
      global: { scrape_interval: '500ms', scrape_timeout: '500ms' },
      scrape_configs: [{ job_name: job, ...access, static_configs: [{ targets }] }],
    };
    const file = join(folder, 'prometheus.yml');
    // JSON is YAML as well.
    await writeFile(file, JSON.stringify(settings));
    const address = `${HOST}:${port}`;
    const words = [
      `--config.file=${file}`,
      `--storage.tsdb.path=${join(folder, 'data')}`,
      `--web.listen-address=${address}`,
    ];
    const child = spawn('prometheus', words, { stdio: 'ignore' });
    await once(child, 'spawn');
    const prometheus = new RealPrometheus(child, address, folder);
    await until('Prometheus', async () => {
      if (child.exitCode !== null) throw new Error(`it ended with status ${child.exitCode}`);
      const answer = await fetch(`http://${address}/-/ready`).catch(() => null);
      return answer?.status === 200;
    });
    return prometheus;
  }

  private constructor(child: ChildProcess, address: string, folder: string) {
    this.#child = child;
    this.#address = address;
    this.#folder = folder;
  }

  /** Evaluates a query as of now; rejects where it is wrong. */
  async query(query: string): Promise<readonly Found[]> {
    const url = `http://${this.#address}/api/v1/query?${new URLSearchParams({ query }).toString()}`;
    const answer = (await (await fetch(url)).json()) as {
      readonly status: string;
      readonly error?: string;
      readonly data?: { readonly result: readonly Found[] };
    };
    if (answer.data === undefined) throw new Error(`${answer.error}: ${query}`);
    return answer.data.result;
  }

  async close(): Promise<void> {
    const { exitCode, signalCode } = this.#child;
    if (exitCode === null && signalCode === null) {
      this.#child.kill('SIGKILL');
      await once(this.#child, 'exit');
    }
    await rm(this.#folder, { recursive: true, force: true });
  }
}
