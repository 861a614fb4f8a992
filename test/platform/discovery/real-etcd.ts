/**
 * A real etcd (Debian's etcd-server; .ci/run installs it) on ports of its own, which a test kills,
 * wipes and starts again.
 */

import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TlsFiles } from '../../../src/platform/access/tls-files.js';
import { reservePorts } from '../../../lab/processes/ports.js';
import { until } from '../../../lab/processes/until.js';

const PROGRAM = 'etcd';
const HOST = '127.0.0.1';

/** Where etcd's settings are: from a file it leaves out its JSON gateway unless that says otherwise. */
type Settings = 'flags' | 'config-file';

export class RealEtcd {
  /** `HOST:PORT` for clients, the same over all its starts. */
  readonly address: string;
  /** `http://HOST:PORT` for other etcds: something that is no client port. */
  readonly peer: string;
  readonly #dataDir: string;
  readonly #settings: Settings;
  readonly #tls: TlsFiles | null;
  #health = '';
  #child: ChildProcess | null = null;

  /** Starts one without data; resolves once it answers. From a file it takes its settings, and no flags. */
  static async start(settings: Settings = 'flags', tls: TlsFiles | null = null): Promise<RealEtcd> {
    const [clientPort, peerPort, healthPort] = await reservePorts(3);
    const dataDir = await mkdtemp(join(tmpdir(), 'hearsay-etcd-'));
    const peer = `http://${HOST}:${peerPort}`;
    const etcd = new RealEtcd(`${HOST}:${clientPort}`, peer, dataDir, settings, tls);
    etcd.#health = `http://${HOST}:${healthPort}`;
    await etcd.start();
    return etcd;
  }

  private constructor(
    address: string,
    peer: string,
    dataDir: string,
    settings: Settings,
    tls: TlsFiles | null,
  ) {
    this.#tls = tls;
    this.#settings = settings;
    this.address = address;
    this.peer = peer;
    this.#dataDir = dataDir;
  }

  /** Starts it again, with the data that are there. */
  async start(): Promise<void> {
    const tls = this.#tls;
    const client = `${tls === null ? 'http' : 'https'}://${this.address}`;
    const settings = {
      name: 'test',
      'data-dir': join(this.#dataDir, 'etcd'),
      'log-level': 'error',
      'listen-client-urls': client,
      'advertise-client-urls': client,
      'listen-peer-urls': this.peer,
      'initial-advertise-peer-urls': this.peer,
      'initial-cluster': `test=${this.peer}`,
      // It answers whether it lives there without TLS.
      ...(tls === null
        ? {}
        : { 'cert-file': tls.cert, 'key-file': tls.key, 'listen-metrics-urls': this.#health }),
    };
    const file = join(this.#dataDir, 'etcd.yaml');
    // JSON is YAML as well.
    if (this.#settings === 'config-file') await writeFile(file, JSON.stringify(settings));
    const flags = Object.entries(settings).flatMap(([name, value]) => [`--${name}`, value]);
    const words = this.#settings === 'config-file' ? ['--config-file', file] : flags;
    const child = spawn(PROGRAM, words, { stdio: 'ignore' });
    this.#child = child;
    await once(child, 'spawn');
    await until('etcd', async () => {
      if (child.exitCode !== null) throw new Error(`etcd ended with status ${child.exitCode}`);
      const answer = await fetch(`${tls === null ? client : this.#health}/health`).catch(
        () => null,
      );
      return answer !== null && (await answer.text()).includes('true');
    });
  }

  /** Ends it as a crash would. */
  async kill(): Promise<void> {
    const child = this.#child;
    if (child === null || child.exitCode !== null || child.signalCode !== null) return;
    child.kill('SIGKILL');
    await once(child, 'exit');
  }

  /** Loses all that it stored; only while it is not running. */
  async wipe(): Promise<void> {
    await rm(join(this.#dataDir, 'etcd'), { recursive: true, force: true });
  }

  async close(): Promise<void> {
    await this.kill();
    await rm(this.#dataDir, { recursive: true, force: true });
  }
}
