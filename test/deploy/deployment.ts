/** Plays the supervisor and the DNS for the workloads of a recipe. Machine 4 is the operator's. */

import { execFileSync, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { foldersOnPath, folderWith } from '../../bench/beside/programs.js';
import { until } from '../../lab/processes/until.js';
import { drawSecret } from '../../src/platform/access/shared-keys.js';
import { Machines } from '../../lab/processes/machines.js';
import type { Workload } from './recipes.js';
import { pin } from './sandbox.js';

const RESTART_MS = 300;
const PROGRAMS = ['bwrap', 'curl', 'dnsmasq', 'ip', 'kubectl', 'pgrep', 'setpriv'];

/** A deployment needs root, and these programs. */
export const canDeploy = (...further: readonly string[]): boolean =>
  [...PROGRAMS, ...further].every((name) => folderWith([name], foldersOnPath()) !== null) &&
  spawnSync('unshare', ['--net', '--mount', 'true']).status === 0;

/** A command on the operator's machine, in the folder `operator`. */
export const operator = (...command: readonly string[]): Workload => ({
  machine: 4,
  command,
  environment: {},
  uid: 1000,
  directory: '/operator',
  secrets: {},
  volumes: { '/operator': 'operator' },
  isReadOnly: true,
  dropsCapabilities: true,
  forbidsNewPrivileges: true,
  dnsNames: [],
  probes: [],
  restartsAfter: () => false,
});

export interface Supervised {
  readonly workload: Workload;
  /** The exit statuses so far. */
  readonly exits: readonly number[];
  stderr(): string;
  /** Whether the current process has logged that it is ready. */
  readonly claimsReadiness: () => boolean;
  /** Kills the process, and resolves when it has ended. The restart policy applies. */
  crash(): Promise<void>;
  /** Sends SIGTERM, and resolves when the process has ended. It is not restarted. */
  stop(): Promise<void>;
}

export class Deployment {
  readonly #folder = mkdtempSync(join(tmpdir(), 'hearsay-deploy-'));
  readonly #machines: Machines;
  #isClosed = false;
  /** The stderr of all processes. */
  log = '';

  constructor(subnet: string) {
    this.#machines = new Machines(subnet);
  }

  /** Creates the network, the DNS records of `workloads` and a cluster key. */
  async prepare(workloads: readonly Workload[], resolver = ''): Promise<void> {
    const machines = this.#machines;
    await machines.make();
    const key = `${drawSecret()}\n`;
    for (const folder of ['hearsay', 'keys', 'operator']) this.write(`${folder}/cluster.key`, key);
    this.write('resolv.conf', `nameserver ${machines.addressOf(4)}\n${resolver}\n`);
    const records = workloads.flatMap(({ machine, dnsNames }) =>
      dnsNames.map((name) => `--host-record=${name},${machines.addressOf(machine)}`),
    );
    const alone = ['--conf-file=/dev/null', '--no-resolv', '--no-hosts', '--local=/#/'];
    machines.start(4, ['dnsmasq', '--no-daemon', ...alone, ...records]);
  }

  write(path: string, text: string): void {
    mkdirSync(dirname(join(this.#folder, path)), { recursive: true });
    writeFileSync(join(this.#folder, path), text);
  }

  /** Replaces a file by a rename, as editors and configuration tools do. */
  replace(path: string, text: string): void {
    this.write(`${path}.new`, text);
    renameSync(join(this.#folder, `${path}.new`), join(this.#folder, path));
  }

  loseVolumes({ volumes }: Workload): void {
    for (const volume of Object.values(volumes))
      rmSync(join(this.#folder, volume), { recursive: true });
  }

  /** Runs a command under the restrictions of `workload`, and returns its output. */
  exec(workload: Workload, command = workload.command): Promise<string> {
    return this.#machines.ask(workload.machine, pin({ ...workload, command }, this.#folder));
  }

  start(workload: Workload): Supervised {
    const exits: number[] = [];
    let stderr = '';
    let lengthAtExit = 0;
    let isStopped = false;
    const launch = () => {
      const command = pin(workload, this.#folder);
      const started = this.#machines.start(workload.machine, command, ['ignore', 'ignore', 'pipe']);
      started.stderr?.setEncoding('utf8').on('data', (text: string) => {
        stderr += text;
        this.log += text;
      });
      return started.once('close', (status) => {
        exits.push(status ?? 137);
        lengthAtExit = stderr.length;
        if (workload.restartsAfter(status ?? 137)) setTimeout(restart, RESTART_MS);
      });
    };
    const restart = (): void => {
      if (!isStopped && !this.#isClosed) child = launch();
    };
    let child = launch();
    // Neither unshare nor bubblewrap passes a signal on.
    const end = async (signal: NodeJS.Signals): Promise<void> => {
      process.kill(childOf(childOf(child.pid)), signal);
      await once(child, 'close');
    };
    return {
      workload,
      exits,
      stderr: () => stderr,
      claimsReadiness: () => stderr.includes('is ready', lengthAtExit),
      crash: () => end('SIGKILL'),
      stop: () => {
        isStopped = true;
        return end('SIGTERM');
      },
    };
  }

  async healthy(...all: readonly Supervised[]): Promise<void> {
    for (const { workload, claimsReadiness } of all) {
      // Each probe starts a sandbox, and reading the log is free.
      await until(`the start on machine ${workload.machine}`, async () => claimsReadiness(), 50);
      for (const probe of workload.probes) {
        const passes = () =>
          this.exec(workload, probe).then(
            () => true,
            () => false,
          );
        await until(`${probe.join(' ')} on machine ${workload.machine}`, passes, 300);
      }
    }
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#machines.close();
    rmSync(this.#folder, { recursive: true, force: true });
  }
}

const childOf = (pid: number | undefined): number =>
  Number.parseInt(execFileSync('pgrep', ['--parent', `${pid}`], { encoding: 'utf8' }), 10);
