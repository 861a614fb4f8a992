/** Connections that somebody cuts, or slows down, at the side that dialled: on a network in memory. */

import { expect } from 'chai';
import { LIMITS } from '../../../src/base/limits.js';
import type { Connection } from '../../../src/platform/ports/transport.js';
import { DisturbedTransport } from '../../../src/platform/transport/disturbed.js';
import { SILENT_PEER_WORDS } from '../../../src/platform/runtime/network-errors.js';
import { MemoryWorld } from './memory-world.js';

const ADDRESS = 'b:1';
const CUT = { cutOff: [ADDRESS], delayMs: 0 };
const MENDED = { cutOff: [], delayMs: 0 };

class Scene {
  readonly world = new MemoryWorld({ minDelayMs: 1, maxDelayMs: 1 });
  readonly transport: DisturbedTransport;
  /** What each side was told, with the time. */
  readonly heard = { dialler: [] as string[], listener: [] as string[] };
  accepted: Connection | undefined;
  dialled: Connection | undefined;
  failure: string | undefined;

  constructor(delayMs = 0) {
    const { scheduler, network } = this.world;
    this.transport = new DisturbedTransport({ inner: network.transport('a'), scheduler });
    this.transport.disturb({ cutOff: [], delayMs });
  }

  async listen(): Promise<void> {
    const onConnection = (connection: Connection): void => {
      this.accepted = this.#listenTo(connection, this.heard.listener);
    };
    await this.world.network.transport('b').listen({ address: ADDRESS, onConnection });
  }

  dial(): void {
    this.transport.dial(ADDRESS).then(
      (connection) => {
        this.dialled = this.#listenTo(connection, this.heard.dialler);
      },
      (error: unknown) => {
        this.failure = String(error);
      },
    );
  }

  send(from: Connection | undefined, ...bytes: readonly number[]): void {
    for (const byte of bytes) from?.send(Uint8Array.of(byte));
  }

  #listenTo(connection: Connection, heard: string[]): Connection {
    connection.accepted();
    connection.onFrame = ([byte]) => void heard.push(`${byte}`);
    connection.onClose = (error) => void heard.push(`end: ${error}`);
    return connection;
  }
}

async function connected(delayMs = 0): Promise<Scene> {
  const scene = new Scene(delayMs);
  await scene.listen();
  scene.dial();
  await scene.world.until(() => scene.dialled !== undefined, 'it is connected');
  return scene;
}

describe('a network that is disturbed', () => {
  it('passes everything on at once while nobody disturbs it', async () => {
    const scene = await connected();
    scene.send(scene.dialled, 1, 2);
    scene.send(scene.accepted, 3);
    await scene.world.passMs(1);
    expect(scene.heard).to.deep.equal({ dialler: ['3'], listener: ['1', '2'] });
  });

  it('lets each message take its time, both ways and in order, and the end after them', async () => {
    const scene = await connected(200);
    scene.send(scene.dialled, 1);
    scene.send(scene.accepted, 8);
    await scene.world.passMs(100);
    scene.send(scene.dialled, 2);
    scene.dialled?.close({ kind: 'normal', message: '' });
    expect(scene.dialled?.bufferedBytes).to.equal(2);
    await scene.world.passMs(101);
    expect(scene.heard).to.deep.equal({ dialler: ['8'], listener: ['1'] });
    await scene.world.passMs(100);
    expect(scene.heard.listener).to.deep.equal(['1', '2', 'end: null']);
  });

  it('brings what was sent during a short cut once it is mended', async () => {
    const scene = await connected();
    scene.transport.disturb(CUT);
    scene.send(scene.dialled, 1, 2);
    scene.send(scene.accepted, 3, 4);
    await scene.world.passMs(LIMITS.deadPeerMs - 10);
    expect(scene.heard).to.deep.equal({ dialler: [], listener: [] });
    scene.transport.disturb(MENDED);
    await scene.world.passMs(LIMITS.deadPeerMs);
    expect(scene.heard).to.deep.equal({ dialler: ['3', '4'], listener: ['1', '2'] });
  });

  it('ends the connection at both sides when the cut lasts, and loses what was sent', async () => {
    const scene = await connected();
    scene.transport.disturb(CUT);
    scene.send(scene.dialled, 1);
    await scene.world.passMs(LIMITS.deadPeerMs + 10);
    expect(scene.heard.dialler).to.deep.equal([`end: ${SILENT_PEER_WORDS}`]);
    expect(scene.heard.listener).to.deep.equal(['end: null']);
  });

  it('reaches nobody who is cut off, and says what a network would', async () => {
    const scene = new Scene();
    await scene.listen();
    scene.transport.disturb(CUT);
    scene.dial();
    await scene.world.passMs(LIMITS.dialMs - 1);
    expect(scene.failure).to.equal(undefined);
    await scene.world.passMs(1);
    expect(scene.failure).to.contain(`did not answer within ${LIMITS.dialMs} ms`);
    scene.dial();
    await scene.world.passMs(1000);
    scene.transport.disturb(MENDED);
    await scene.world.until(() => scene.dialled !== undefined, 'it is connected');
  });
});
