/**
 * Keeps this process's key in etcd under a lease, so the key disappears with the process. Lease and key are checked
 * three times per lease period, and restored even if etcd lost all its data. A key that another process holds is left
 * alone, because the cluster resolves duplicate names. Only a key from an earlier start at the same address is taken
 * over.
 */

import type { Pause, Problem } from '../polling.js';
import type { EtcdGateway } from './gateway.js';

export interface EtcdRegistrationInit {
  readonly gateway: EtcdGateway;
  readonly key: string;
  /** `HOST:PORT`. */
  readonly address: string;
  readonly leaseSeconds: number;
  readonly pause: Pause;
  readonly problem: Problem;
}

export class EtcdRegistration {
  readonly #init: EtcdRegistrationInit;
  readonly #ended: Promise<void>;
  /** Null before the first lease, and after a lease has expired. */
  #lease: string | null = null;
  #hasHeldKey = false;
  #isClosed = false;

  /** Begins to register at once. */
  constructor(init: EtcdRegistrationInit) {
    this.#init = init;
    this.#ended = this.#run();
  }

  /**
   * Ends the loop, then tries for a second to delete the key. The caller must close the gateway to abort a running
   * call.
   */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#init.pause.end();
    await this.#ended;
    // If etcd is down, the lease expires by itself.
    if (this.#lease !== null) await this.#init.gateway.revoke(this.#lease).catch(() => {});
  }

  async #run(): Promise<void> {
    const { pause, problem, leaseSeconds } = this.#init;
    while (!this.#isClosed) {
      try {
        await this.#holdKey(await this.#liveLease());
        problem.ended();
        pause.reset();
        if (!this.#isClosed) await pause.usual((leaseSeconds * 1000) / 3);
      } catch (error) {
        if (this.#isClosed) return;
        problem.began(error, 'serving continues, retrying');
        await pause.afterFailure();
      }
    }
  }

  /** Renews the lease, or creates a new lease if it has expired. */
  async #liveLease(): Promise<string> {
    const { gateway, leaseSeconds } = this.#init;
    if (this.#lease !== null && !(await gateway.keepAlive(this.#lease))) this.#lease = null;
    this.#lease ??= await gateway.grant(leaseSeconds);
    return this.#lease;
  }

  /** Claims the key. Throws if another process holds it. */
  async #holdKey(lease: string): Promise<void> {
    const { gateway, key, address, leaseSeconds } = this.#init;
    const found = await gateway.entryAt(key);
    const isEarlierSelf = found?.value === address && !this.#hasHeldKey;
    if (found !== null && found.lease !== lease && !isEarlierSelf) {
      throw new Error(
        `another process has registered that name, at ${found.value}; if it is gone, its ` +
          `registration ends within ${leaseSeconds} s; if it is running, rename one of the two`,
      );
    }
    if (found?.lease !== lease || found.value !== address) {
      const modRevision = found?.modRevision ?? '0';
      if (!(await gateway.putIfUnchanged({ key, value: address, lease, modRevision }))) {
        throw new Error('another process registers that name at the same time');
      }
    }
    this.#hasHeldKey = true;
  }
}
