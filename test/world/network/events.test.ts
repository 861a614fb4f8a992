/** A client that watches one front end gets the events of all front ends. */

import { expect } from 'chai';
import { TappedTransport } from '../../../lab/sim/hosts/tapped-transport.js';
import type { WorldInit } from '../../../lab/sim/world.js';
import type { Client } from '../../../src/client/api.js';
import { formatJson } from '../../../src/platform/observe/json.js';
import { isSentUpdate } from '../../../src/platform/observe/ways.js';
import type { Transport } from '../../../src/platform/ports/transport.js';
import type { Message, TraceEvent } from '../../../src/wire/messages.js';
import { Regions } from './regions.js';
import { startWorld, type World } from '../world.js';

describe('the events of other front ends', () => {
  let world: World;
  /** The messages about events that servers sent. */
  let sent: { readonly host: string; readonly message: Message }[];
  let keys = 0;

  const spy = (host: string, transport: Transport): Transport =>
    new TappedTransport(transport, {
      onSend: (messages) => {
        for (const message of messages) {
          if (/^(?:watch|events)/.test(message.kind)) sent.push({ host, message });
        }
        return true;
      },
    });

  async function start(init: Partial<WorldInit> = {}): Promise<void> {
    sent = [];
    world = await startWorld({ frontends: 3, trace: true, wrapTransport: spy, ...init });
  }

  afterEach(() => world.close());

  async function watchAt(frontend: string): Promise<{ events: TraceEvent[]; stop: () => void }> {
    const events: TraceEvent[] = [];
    const client = await world.client([frontend]);
    return { events, stop: client.watch((event) => events.push(event)) };
  }

  const set = (client: Client): Promise<unknown> =>
    client.update('set', { key: `key-${keys++}`, value: 1 });

  async function setAt(...frontends: readonly string[]): Promise<void> {
    for (const name of frontends) await world.until(set(await world.client([name])));
  }

  /** Counts the different updates that a front end sent. */
  const updatesAt = (events: readonly TraceEvent[], host: string): number =>
    new Set(events.filter((each) => each.host === host && isSentUpdate(each)).map(({ id }) => id))
      .size;

  const seen = (events: readonly TraceEvent[], host: string, count: number, withinMs = 1000) =>
    world.until(
      world.becomes(
        `${count} updates of ${host}`,
        withinMs,
        () => updatesAt(events, host) === count,
        20,
      ),
    );

  it('arrive once each at every watcher, from before and after its start', async () => {
    await start();
    await setAt('fe-1', 'fe-2', 'fe-3');
    const first = await watchAt('fe-1');
    await world.run(1000);
    const watchers = [first, await watchAt('fe-1'), await watchAt('fe-2'), await watchAt('fe-3')];
    await setAt('fe-1', 'fe-2', 'fe-3');
    await world.run(1000);
    for (const { events } of watchers) {
      for (const host of ['fe-1', 'fe-2', 'fe-3'])
        expect(updatesAt(events, host), host).to.equal(2);
      const lines = events.filter(({ host }) => host.startsWith('fe-')).map(formatJson);
      expect(new Set(lines).size).to.equal(lines.length);
    }
  });

  it('arrive if a replica relays one front end to two others', async () => {
    await start({ replicas: 1 });
    await setAt('fe-3');
    const first = await watchAt('fe-1');
    await seen(first.events, 'fe-3', 1);
    const second = await watchAt('fe-2');
    await seen(second.events, 'fe-3', 1);
    first.stop();
    await setAt('fe-3');
    await seen(second.events, 'fe-3', 2);
  });

  it('arrive under `hearsay serve`', async () => {
    await start({ frontends: 0, serves: true });
    const { events } = await watchAt('rm-1');
    await setAt('rm-2', 'rm-3');
    await seen(events, 'rm-2-fe', 1);
    await seen(events, 'rm-3-fe', 1);
  });

  it('arrive from other regions, with every update of a burst', async () => {
    world = new Regions([1, 2, 3, 1, 2, 3], { trace: true });
    await world.start();
    const { events } = await watchAt('fe-1');
    const client = await world.client(['fe-3']);
    await world.until(Promise.all(Array.from({ length: 50 }, () => set(client))));
    await seen(events, 'fe-3', 50, 3000);
  });

  it('arrive at a late watcher, although the recent events of the replicas fill the backlog', async () => {
    await start({ replicas: 6, frontends: 2 });
    const client = await world.client(['fe-2']);
    for (let count = 0; count < 350; count++) await world.until(set(client));
    const { events } = await watchAt('fe-1');
    await seen(events, 'fe-2', 350, 6000);
    expect(events.length).to.be.above(5000);
  });

  it('continue after the front end restarts', async () => {
    await start();
    const { events } = await watchAt('fe-1');
    await setAt('fe-2');
    await seen(events, 'fe-2', 1);
    world.crashFrontend('fe-2');
    await world.until(world.startFrontend('fe-2'));
    await setAt('fe-2');
    await seen(events, 'fe-2', 2);
  });

  for (const fault of ['crash', 'freeze'] as const) {
    it(`continue without a gap after a ${fault} of the relay`, async () => {
      await start({ frontends: 2 });
      const { events } = await watchAt('fe-1');
      await world.run(1000);
      const asks = sent.filter(
        ({ host, message }) => host.startsWith('rm-') && message.kind === 'watch',
      );
      expect(asks).to.have.length(1);
      const relay = asks[0]?.host ?? '';
      if (fault === 'crash') await world.until(world.crash(relay));
      else world.replica(relay).freeze();
      await setAt('fe-2');
      await seen(events, 'fe-2', 1, 4000);
      if (fault === 'freeze') world.replica(relay).thaw();
    });
  }

  it('cause no message before the first watcher or after the last', async () => {
    await start();
    await setAt('fe-1', 'fe-2');
    await world.run(1000);
    expect(sent).to.deep.equal([]);
    const [first, second] = [await watchAt('fe-1'), await watchAt('fe-2')];
    await seen(first.events, 'fe-2', 1);
    await seen(second.events, 'fe-1', 1);
    first.stop();
    // This subscription ends only with the connections of fe-2.
    world.crashFrontend('fe-2');
    second.stop();
    await world.run(15_000);
    sent = [];
    await setAt('fe-1', 'fe-3');
    await world.run(1000);
    expect(sent).to.deep.equal([]);
  });
});
