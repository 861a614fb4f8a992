/** An operator at the office, who types the product's own commands as the manual prescribes. */

import { PassThrough } from 'node:stream';
import type { BranchHealth } from '../../../src/base/peer-lag.js';
import type { ClusterStatus } from '../../../src/client/api.js';
import { runCommandLine } from '../../../src/tools/cli/command-line.js';
import type { Surroundings } from '../../../src/tools/cli/surroundings.js';
import { retireCommand } from '../../../src/tools/commands/members/retire.js';
import { unsettledCommand } from '../../../src/tools/commands/unsettled.js';
import type { World } from '../world.js';

const COMMANDS = { retire: async () => retireCommand, unsettled: async () => unsettledCommand };

/** A branch reports a change to the office within this time (rule K11). */
const REPORT_MS = 7000;

const textOf = (stream: PassThrough): string => String(stream.read(stream.readableLength) ?? '');

interface Listed {
  readonly id: string;
  readonly operation: string;
  readonly args: { readonly id: string };
}

export class Operator {
  /** The sales that `hearsay unsettled` has listed. */
  readonly listed = new Set<string>();
  readonly #world: World;

  constructor(world: World) {
    this.#world = world;
  }

  /** Follows "Unsettled updates". A new stamp would let an old offer outlive its withdrawal, so offers are obsolete. */
  async settle(): Promise<void> {
    await this.#world.run(REPORT_MS);
    const { out } = await this.type('unsettled', '--json');
    const { updates } = JSON.parse(out) as { updates: Listed[] };
    for (const { id, operation, args } of updates) {
      if (operation === 'sell') this.listed.add(args.id);
      if (operation === 'offer') await this.type('unsettled', 'discard', '--', id);
    }
    await this.type('unsettled', 'resubmit', '--all');
  }

  /** Settles the branch's updates first only if the command asks for that. */
  async retire(name: string, ...flags: string[]): Promise<void> {
    await this.type('retire', name, ...flags).catch(async (error: unknown) => {
      if (!String(error).includes('hearsay unsettled')) throw error;
      await this.settle();
      await this.#world.run(REPORT_MS);
      await this.type('retire', name, ...flags);
    });
  }

  /** What `hearsay status` shows of a branch. */
  async healthOf(branch: string): Promise<BranchHealth | null> {
    await this.#world.run(REPORT_MS);
    const host = this.#newHost();
    const { branches = [] }: ClusterStatus = await this.#world.until(host.client.status());
    host.vanish();
    return branches.find(({ name }) => name === branch)?.health ?? null;
  }

  #newHost() {
    const { replicas } = this.#world;
    return this.#world.newClient(
      replicas.map(({ name }) => name),
      { timeoutMs: 60_000 },
    );
  }

  /** Runs a command. Rejects with its error message. */
  async type(command: string, ...words: string[]): Promise<{ out: string; warnings: string }> {
    const world = this.#world;
    const host = this.#newHost();
    const [stdin, stdout, stderr] = [new PassThrough(), new PassThrough(), new PassThrough()];
    const surroundings: Partial<Surroundings> = {
      ...{ stdin, stdout, stderr, environment: {}, scheduler: world.scheduler },
      connect: async () => host.client,
      runningClusters: async () => [],
      problemAt: async () => null,
    };
    const line = [command, '--frontend', 'office:7100', ...words];
    const status = await world.until(runCommandLine(COMMANDS, line, surroundings as Surroundings));
    host.vanish();
    if (status !== 0) throw new Error(`hearsay ${line.join(' ')}: ${textOf(stderr)}`);
    return { out: textOf(stdout).trim(), warnings: textOf(stderr) };
  }
}
