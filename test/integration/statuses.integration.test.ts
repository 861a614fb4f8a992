/**
 * Replicas that go OFFLINE, are restarted, or change their status by chance, while
 * clients use the cluster: nobody notices more than a wait, and nothing is lost or done twice.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'chai';
import { ProcessCluster } from '../../lab/processes/cluster.js';
import type { Client, MemberStatus } from '../../src/client/api.js';
import { runCommand } from '../tools/cli/run-command.js';
import { Load } from './support/load.js';
import { Pace } from './support/pace.js';
import { until } from '../../lab/processes/until.js';

const TICKETS = 1_000_000;

/** Clients that take tickets, one at a time: forced updates, all of one row. */
class Takers {
  readonly failures: string[] = [];
  readonly stock: string;
  taken = 0;
  readonly #pace = new Pace();
  #longestMs = 0;
  #isOver = false;
  readonly #work: Promise<unknown>;

  constructor(stock: string, clients: readonly Client[]) {
    this.stock = stock;
    this.#work = Promise.all(clients.map((client) => this.#take(client)));
  }

  async end(): Promise<void> {
    this.#isOver = true;
    await this.#work;
  }

  /** The longest time that one took since the last call, in whole milliseconds. */
  takeLongestMs(): number {
    const longestMs = Math.ceil(this.#longestMs);
    this.#longestMs = 0;
    return longestMs;
  }

  /** Waits until so many more tickets are taken. */
  async takes(more: number): Promise<void> {
    const target = this.taken + more;
    await this.#pace.hurryUntil(`${more} more tickets`, () => {
      expect(this.failures).to.deep.equal([]);
      return this.taken >= target;
    });
  }

  async #take(client: Client): Promise<void> {
    while (!this.#isOver) {
      const startMs = performance.now();
      try {
        const { result } = await client.update('take', { key: this.stock, amount: 1 });
        expect(result).to.include({ taken: 1 });
        this.taken++;
      } catch (error) {
        this.failures.push(String(error));
        await sleep(100);
      }
      this.#longestMs = Math.max(this.#longestMs, performance.now() - startMs);
      await this.#pace.pause();
    }
  }
}

describe('a cluster in use whose replicas change their status', () => {
  let cluster: ProcessCluster;
  let load: Load;
  let takers: Takers;

  let shows = 0;

  before(async () => {
    cluster = await ProcessCluster.start({ replicas: 3, frontends: 1 });
    await cluster.primary();
  });

  after(() => cluster?.close());

  beforeEach(async () => {
    const stock = `tickets-${++shows}`;
    const admin = await cluster.client();
    await admin.update('stock', { key: stock, amount: TICKETS });
    const twoClients = () => Promise.all([cluster.client(), cluster.client()]);
    load = new Load(await twoClients());
    takers = new Takers(stock, await twoClients());
    load.begin();
    await progress();
  });

  afterEach(() => Promise.all([load.end(), takers.end()]));

  const progress = (): Promise<unknown> => Promise.all([load.answers(20), takers.takes(10)]);

  async function closeTheBooks(): Promise<void> {
    await Promise.all([load.end(), takers.end()]);
    expect([...load.failures, ...takers.failures]).to.deep.equal([]);
    await cluster.agreed();
    const reader = await cluster.client();
    await load.expectKept(reader);
    const { value } = await reader.query('left', { key: takers.stock }, { consistency: 'fresh' });
    expect(value).to.equal(TICKETS - takers.taken);
  }

  const memberOf = async (client: Client, name: string): Promise<MemberStatus | undefined> =>
    (await client.status()).members.find((member) => member.name === name);

  it('scenario 25: SIGTERM ends the primary with status 0, and no client sees a failure', async () => {
    const primary = await cluster.primary();
    expect(await cluster.part(primary).end()).to.deep.equal({
      exitStatus: 0,
      signal: null,
      stderr: '',
    });
    await progress();
    const longest = `${load.takeLongestMs()} causal, ${takers.takeLongestMs()} forced`;
    await cluster.start(primary);
    await cluster.recovered();
    await closeTheBooks();
    console.log(`        longest request while the primary ended, ms: ${longest}`);
  });

  it('a primary that goes OFFLINE by hand hands over, and serves again when it is ACTIVE', async () => {
    const client = await cluster.client();
    const primary = await cluster.primary();
    takers.takeLongestMs();
    await client.setStatus(primary, 'OFFLINE');
    await until('another primary', async () => (await cluster.primary()) !== primary);
    await progress();
    const longestMs = takers.takeLongestMs();
    expect((await memberOf(client, primary))?.status).to.deep.equal({
      value: 'OFFLINE',
      source: 'hand',
    });
    await client.setStatus(primary, 'auto');
    await progress();
    await closeTheBooks();
    console.log(`        longest forced request during a handover, ms: ${longestMs}`);
  });

  it('`hearsay status NAME random` makes it change by itself, under which all goes on, until `auto`', async () => {
    const client = await cluster.client();
    const words = async (...more: string[]): Promise<string> => {
      const frontend = ['--frontend', cluster.urls.join(',')];
      const { status, stdout, stderr } = await runCommand('status', ...more, ...frontend);
      expect(status, stderr).to.equal(0);
      return stdout;
    };
    expect(await words('rm-1', 'random')).to.match(/rm-1 .*\(random\)/);
    await words('rm-2', 'random');
    const seen = new Set<string>();
    // Which ones is up to chance: that it comes to be each of them is shown where chance has a seed.
    await until('rm-1 to have changed', async () => {
      const member = await memberOf(client, 'rm-1');
      expect(member?.status.source).to.equal('random');
      seen.add(member?.status.value ?? '');
      await sleep(200);
      return seen.size > 1;
    });
    await progress();
    for (const name of ['rm-1', 'rm-2']) await words(name, 'auto');
    expect((await memberOf(client, 'rm-1'))?.status).to.deep.equal({
      value: 'ACTIVE',
      source: 'auto',
    });
    await progress();
    await closeTheBooks();
  });
});
