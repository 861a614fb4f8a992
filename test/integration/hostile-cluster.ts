/**
 * Real replicas and a front end of service kv, for tests of hostile input. One client stays busy all the while, and
 * must always be served.
 */

import { expect } from 'chai';
import { ProcessCluster } from '../../lab/processes/cluster.js';
import type { PartProcess } from '../../lab/processes/part-process.js';
import { Pace } from './support/pace.js';
import type { Client } from '../../src/client/api.js';

/** A process that serves takes about 100 MB; what hostile input may add to that is bounded. */
const MEMORY_MAX_BYTES = 400_000_000;

export class HostileCluster {
  readonly processes: ProcessCluster;
  readonly #pids: Map<string, number | null>;
  readonly #witness: Witness;

  /** Without rm-1, an impostor can take that member's name. */
  static async start({ replicas = 3, lacksFirst = false } = {}): Promise<HostileCluster> {
    const processes = await ProcessCluster.start({ replicas, frontends: 1, gossipLog: 'on' });
    if (lacksFirst) await processes.part('rm-1').end();
    return new HostileCluster(processes, await processes.client([], { user: '1' }));
  }

  private constructor(processes: ProcessCluster, client: Client) {
    this.processes = processes;
    this.#pids = new Map(
      processes.parts.flatMap(({ name, pid }) => (pid === null ? [] : [[name, pid]])),
    );
    this.#witness = new Witness(client, 'witness');
  }

  part(name: string): PartProcess {
    return this.processes.part(name);
  }

  /** Ends a process for good. */
  async remove(name: string): Promise<void> {
    this.#pids.delete(name);
    await this.part(name).kill();
  }

  connect(): Promise<Client> {
    return this.processes.client([], { user: '1' });
  }

  /** Waits until the other client was served once more from beginning to end; throws what it was refused with. */
  isServed(): Promise<void> {
    return this.#witness.isServed();
  }

  /** The other client is served, every process is the one that was started, and none has grown too large. */
  async isUnharmed(): Promise<void> {
    await this.isServed();
    for (const [name, pid] of this.#pids) {
      const part = this.part(name);
      expect(part.pid, name).to.be.a('number').and.to.equal(pid);
      const bytes = await part.metric('process_resident_memory_bytes');
      expect(bytes, `memory of ${part.name}`).to.be.lessThan(MEMORY_MAX_BYTES);
    }
  }

  async close(): Promise<void> {
    try {
      await this.#witness.stop();
    } finally {
      await this.processes.close();
    }
  }
}

/** A client that writes and reads all the time. Each read must see the write before it. */
class Witness {
  readonly #client: Client;
  readonly #key: string;
  readonly #pace = new Pace();
  readonly #running: Promise<void>;
  #isStopped = false;
  #rounds = 0;
  #error: Error | null = null;

  constructor(client: Client, key: string) {
    this.#client = client;
    this.#key = key;
    this.#running = this.#run();
  }

  async isServed(): Promise<void> {
    const target = this.#rounds + 2;
    await this.#pace.hurryUntil('the other client to be served', () => {
      if (this.#error !== null) throw this.#error;
      return this.#rounds >= target;
    });
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#running;
    if (this.#error !== null) throw this.#error;
  }

  async #run(): Promise<void> {
    try {
      while (!this.#isStopped) await this.#round();
    } catch (error) {
      this.#error = error instanceof Error ? error : new Error(String(error));
    }
  }

  async #round(): Promise<void> {
    const value = this.#rounds + 1;
    await this.#client.update('set', { key: this.#key, value }, { timeoutMs: 30_000 });
    const options = { timeoutMs: 30_000 };
    const read = await this.#client.query('get', { key: this.#key }, options);
    expect(read.value).to.equal(value);
    this.#rounds += 1;
    await this.#pace.pause();
  }
}
