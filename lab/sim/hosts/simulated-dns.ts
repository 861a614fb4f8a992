/** A name in the DNS that stands for all replicas there are, and that sometimes nobody can look up. */

import type { Random } from '../../../src/base/random.js';
import { DnsName } from '../../../src/platform/discovery/dns-name.js';
import type { Discovery } from '../../../src/platform/ports/discovery.js';
import type { EventSink } from '../../../src/platform/ports/event-sink.js';
import type { Scheduler } from '../../../src/platform/ports/scheduler.js';

export class SimulatedDns {
  readonly #port: number;
  readonly #hosts: () => readonly string[];
  /** It answers nothing: neither addresses nor that there are none. */
  isAway = false;

  /** `hosts` are those that the name stands for now. */
  constructor(port: number, hosts: () => readonly string[]) {
    this.#port = port;
    this.#hosts = hosts;
  }

  /** As one process looks the name up, until it dies. */
  discovery(scheduler: Scheduler, random: Random, sink: EventSink): Discovery {
    const lookup = async (): Promise<readonly string[]> => {
      if (this.isAway) throw new Error('the DNS gives no answer');
      return this.#hosts();
    };
    const name = { host: 'replicas', port: this.#port };
    return new DnsName(name, {
      scheduler,
      random,
      lookup,
      say: (level, words) => sink.say(level, words),
    });
  }
}
