/**
 * One network namespace for each site, and one for the clients. A branch has the firewall of a NAT router: it drops every
 * connection that another site opens. Cuts drop packets too, so a sender notices nothing.
 */

import { spawnSync } from 'node:child_process';
import type { Link } from '../../faults/scene.js';
import { Machines } from '../../processes/machines.js';

export const MEMBERS = ['office-1', 'office-2', 'office-3'];
export const BRANCHES = ['shop-1', 'shop-2', 'shop-3', 'shop-4', 'shop-5', 'shop-6'];
export const SITES = [...MEMBERS, ...BRANCHES];
export const REPLICA_PORT = 7000;
export const CLIENT_PORT = 7100;

/** The clients stand for the local network of every site, so they may dial a branch. */
export const CLIENTS_MACHINE = SITES.length + 1;

const machineOf = (site: string): number => SITES.indexOf(site) + 1;

/** Prints `connected`, or `silent` if the host has not answered in time. */
const DIAL = `const [host, port, ms] = process.argv.slice(1);
  const end = (word) => () => { console.log(word); process.exit(); };
  require('node:net').connect({ host, port, timeout: Number(ms) }, end('connected')).on('timeout', end('silent'));`;
const DIAL_MS = 2000;

export const canMakeNetwork = (): boolean =>
  spawnSync('unshare', ['--net', '--mount', 'nft', 'list', 'ruleset']).status === 0;

export class BranchNetwork {
  readonly machines: Machines;
  #cuts = 0;

  /** `owner` is the id of the process that calls `make`. */
  constructor(owner: number) {
    this.machines = new Machines('10.77.0.', CLIENTS_MACHINE, owner);
  }

  async make(): Promise<void> {
    await this.machines.make();
    const clients = this.machines.addressOf(CLIENTS_MACHINE);
    const rule = `iif eth0 ip saddr != ${clients} tcp flags & (syn | ack) == syn counter drop`;
    await Promise.all(BRANCHES.map((branch) => this.#addFilter(branch, 'nat_router', rule)));
  }

  hostOf(site: string): string {
    return this.machines.addressOf(machineOf(site));
  }

  starterOf(site: string): string[] {
    return this.machines.starterOf(machineOf(site));
  }

  /** Drops all packets on the links. Call the result to repair them. Cuts may overlap. */
  async cut(links: readonly Link[]): Promise<() => Promise<void>> {
    const table = `cut_${++this.#cuts}`;
    const receivers = [...new Set(links.map(([, to]) => to))];
    await Promise.all(
      receivers.map((receiver) => {
        const senders = links.flatMap(([from, to]) => (to === receiver ? this.hostOf(from) : []));
        return this.#addFilter(receiver, table, `ip saddr { ${senders.join()} } drop`);
      }),
    );
    return async () => {
      await Promise.all(receivers.map((site) => this.#nft(site, `delete table ip ${table}`)));
    };
  }

  /** Whether one site can open a connection to the replica of another site. */
  async canDial(from: string, to: string): Promise<boolean> {
    const words = [this.hostOf(to), String(REPLICA_PORT), String(DIAL_MS)];
    const command = [process.execPath, '-e', DIAL, ...words];
    return (await this.machines.ask(machineOf(from), command)) === 'connected';
  }

  /** Counts the packets with which other sites have tried to dial a branch. */
  async droppedDials(): Promise<number> {
    const tables = await Promise.all(
      BRANCHES.map((branch) => this.#nft(branch, 'list table ip nat_router')),
    );
    return tables.reduce((sum, table) => sum + Number(/packets (\d+)/.exec(table)?.[1]), 0);
  }

  #addFilter(site: string, table: string, rule: string): Promise<string> {
    const chain = `chain input { type filter hook input priority 0; ${rule}; }`;
    return this.#nft(site, `table ip ${table} { ${chain}; }`);
  }

  #nft(site: string, command: string): Promise<string> {
    return this.machines.ask(machineOf(site), ['nft', command]);
  }
}
