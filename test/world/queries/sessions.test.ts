/**
 * Scenarios 16 and 17: the session guarantees hold at every front end. Most gossip is dropped, so that replicas
 * often lack a request's dependencies.
 */

import { expect } from 'chai';
import { TappedTransport } from '../../../lab/sim/hosts/tapped-transport.js';
import { SeededRandom } from '../../../src/base/random.js';
import type { Message } from '../../../src/wire/messages.js';
import type { TravellingClient } from '../travelling-client.js';
import { forSeeds, startWorld } from '../world.js';

const ROUNDS = 8;
const CAUSAL = { consistency: 'causal' } as const;

describe('sessions that change front ends after every request', function () {
  this.timeout(60_000);

  it('scenario 16: keep all four session guarantees', () =>
    withLostGossip(async (writer, other, observer) => {
      const progress = { isOver: false, lastSeen: 0 };
      const write = async (): Promise<void> => {
        for (let n = 1; n <= ROUNDS; n++) {
          await set(writer, 'first', n);
          expect(await get(writer, 'first'), 'read your writes').to.equal(n);
          await set(writer, 'second', n);
          await set(writer, 'echo', await get(writer, 'foreign'));
        }
        progress.isOver = true;
      };
      const writeForeign = async (): Promise<void> => {
        for (let n = 1; !progress.isOver; n++) await set(other, 'foreign', n);
      };
      const observe = async (): Promise<void> => {
        while (!progress.isOver) {
          const second = await get(observer, 'second');
          const first = await get(observer, 'first');
          expect(first, 'monotonic writes').to.be.at.least(second);
          expect(first, 'monotonic reads').to.be.at.least(progress.lastSeen);
          progress.lastSeen = first;
          const echo = await get(observer, 'echo');
          expect(await get(observer, 'foreign'), 'writes follow reads').to.be.at.least(echo);
        }
      };
      await Promise.all([write(), writeForeign(), observe()]);
      expect(progress.lastSeen).to.be.above(0);
    }));

  it('scenario 17: never see a write without the writes that its session had made or read', () =>
    withLostGossip(async (writer, relay, reader) => {
      for (let round = 1; round <= ROUNDS; round++) {
        // Each round has new keys, because a hot key hides a missing dependency.
        const prefix = `round-${round}-`;
        const [x, y, z] = [`${prefix}x`, `${prefix}y`, `${prefix}z`];
        const write = async (): Promise<void> => {
          for (const key of [x, y]) await set(writer, key, round);
        };
        const writeAfterReading = async (): Promise<void> => {
          while ((await get(relay, y)) === 0);
          await set(relay, z, round);
        };
        const read = async (): Promise<void> => {
          for (let seen: string[] = []; !seen.includes(z); await reader.move()) {
            const { value } = await reader.client.query('scan', { prefix }, CAUSAL);
            seen = (value as { key: string }[]).map(({ key }) => key);
            expect(seen).to.deep.equal([x, y, z].slice(0, seen.length));
          }
          expect(await get(reader, x)).to.equal(round);
        };
        await Promise.all([write(), writeAfterReading(), read()]);
      }
    }));
});

type Three = [TravellingClient, TravellingClient, TravellingClient];

/** Runs `test` with three to five replicas that drop three gossip messages of four. */
async function withLostGossip(test: (...clients: Three) => Promise<void>): Promise<void> {
  let waits = 0;
  await forSeeds([3, 4, 5], async (seed) => {
    const random = new SeededRandom(seed).child('gossip');
    const onSend = (messages: readonly Message[]): boolean =>
      !messages.some(({ kind }) => kind === 'gossip') || random.chance(1, 4);
    const world = await startWorld({
      ...{ seed, replicas: seed, frontends: 3, trace: true, tuning: { gossipIntervalMs: 200 } },
      wrapTransport: (host, transport) =>
        host.startsWith('rm-') ? new TappedTransport(transport, { onSend }) : transport,
    });
    const connect = () => world.travellingClient();
    await world.until(test(await connect(), await connect(), await connect()));
    waits += world.events.filter(({ event }) => /^(query|update) waits$/.test(event)).length;
    await world.close();
  });
  expect(waits, 'requests that arrived before their dependencies').to.be.above(0);
}

async function set(traveller: TravellingClient, key: string, value: number): Promise<void> {
  await traveller.client.update('set', { key, value });
  await traveller.move();
}

async function get(traveller: TravellingClient, key: string): Promise<number> {
  const { value } = await traveller.client.query('get', { key }, CAUSAL);
  await traveller.move();
  return Number(value ?? 0);
}
