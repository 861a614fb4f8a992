import { expect } from 'chai';
import { KeyedTransport } from '../../../src/platform/access/keyed-transport.js';
import {
  drawNonce,
  openingFrame,
  proofFrame,
  readChallenge,
} from '../../../src/platform/access/proof.js';
import { drawSecret, keyOf, type SharedKey } from '../../../src/platform/access/shared-keys.js';
import type { Name } from '../../../src/base/ids.js';
import { Links } from '../../../src/platform/runtime/links.js';
import type { Connection, Transport } from '../../../src/platform/ports/transport.js';
import { decodeFrame, encodeFrames, PROTOCOL_VERSIONS } from '../../../src/wire/codec.js';
import type { Message } from '../../../src/wire/messages.js';
import { transportContract } from '../contract/transport-contract.js';
import { MemoryWorld } from '../transport/memory-world.js';

const OLD = keyOf(drawSecret());
const NEW = keyOf(drawSecret());

function keyed(
  world: MemoryWorld,
  host: string,
  keys: readonly SharedKey[],
  inner: Transport = world.network.transport(host),
): KeyedTransport {
  const { scheduler } = world;
  return new KeyedTransport({
    inner,
    scheduler,
    name: host as Name,
    keys: () => keys,
    guards: true,
  });
}

transportContract('KeyedTransport', async (limits) => {
  const world = new MemoryWorld({ limits });
  return {
    server: keyed(world, 'server', [OLD]),
    client: keyed(world, 'client', [OLD]),
    anyAddress: 'server:0',
    until: (condition, what) => world.until(condition, what),
    settle: () => world.passMs(100),
    close: async () => {},
  };
});

/** What came over one connection, and how it ended. */
interface Heard {
  readonly messages: Message[];
  readonly frames: Uint8Array[];
  ends: number;
}

function hear(connection: Connection): Heard {
  const heard: Heard = { messages: [], frames: [], ends: 0 };
  connection.onFrame = (frame) => {
    heard.frames.push(frame);
    heard.messages.push(...(frame[0] === 0x93 ? decodeFrame(frame) : []));
  };
  connection.onClose = () => {
    heard.ends++;
  };
  return heard;
}

const hello = (name: string): Uint8Array =>
  encodeFrames([
    {
      ...{ kind: 'hello', role: 'frontend', protocol: PROTOCOL_VERSIONS, name: name as Name },
      ...{ address: `${name}:7100`, operations: [] },
      cluster: {
        ...{ clusterId: '?', generation: 0, epoch: 0, service: 'kv' },
        ...{ serviceVersion: [1, 1], schemaHash: '' },
      },
    },
  ])[0] as Uint8Array;

describe('a replica with a cluster key', () => {
  const ADDRESS = 'rm-1:7200';
  let world: MemoryWorld;
  let served: Heard[];
  let rejections: string[];

  beforeEach(async () => {
    world = new MemoryWorld();
    await serve(keyed(world, 'rm-1', [OLD]));
  });

  async function serve(transport: Transport): Promise<void> {
    served = [];
    rejections = [];
    await transport.listen({
      address: ADDRESS,
      onConnection: (connection) => served.push(hear(connection)),
      onRejected: (what) => rejections.push(what),
    });
  }

  /** Connects and says hello, as every process does. */
  async function come(transport: Transport, name = 'fe-1'): Promise<Heard> {
    let heard: Heard | null = null;
    void transport.dial(ADDRESS).then((connection) => {
      heard = hear(connection);
      connection.send(hello(name));
    });
    await world.until(() => heard !== null, 'a connection');
    await world.passMs(100);
    return heard as unknown as Heard;
  }

  const refusalIn = ({ messages, ends }: Heard): string => {
    const [last] = messages;
    expect(messages.map(({ kind }) => kind)).to.deep.equal(['rejected']);
    expect(last).to.include({ code: 'UNAUTHORIZED' });
    expect(ends).to.equal(1);
    return last?.kind === 'rejected' ? last.message : '';
  };

  it('accepts a peer with the key, and leaves its frames unchanged', async () => {
    const heard = await come(keyed(world, 'fe-1', [OLD]));
    expect(heard).to.deep.include({ messages: [], ends: 0 });
    expect(served.map(({ frames }) => frames)).to.deep.equal([[hello('fe-1')]]);
  });

  for (const side of ['replica', 'frontend'] as const) {
    it(`ends a connection when the ${side} removes its key`, async () => {
      const keys = { replica: [OLD], frontend: [OLD] };
      await serve(keyed((world = new MemoryWorld()), 'rm-1', keys.replica));
      const heard = await come(keyed(world, 'fe-1', keys.frontend));
      keys[side].push(NEW);
      await world.passMs(1100);
      expect(heard.ends).to.equal(0);
      keys[side].shift();
      await world.passMs(1100);
      expect([heard.ends, served[0]?.ends]).to.deep.equal([1, 1]);
    });
  }

  it('never sends the key, and neither does the peer', async () => {
    const lines: string[] = [];
    await come(keyed(world, 'fe-1', [OLD], recording(world.network.transport('fe-1'), lines)));
    expect(lines).to.have.length(4);
    expect(lines.join()).to.include(OLD.id).and.not.include(OLD.secret);
  });

  it('accepts a peer that shares one of several keys, so that keys can be rotated', async () => {
    for (const keys of [[NEW, OLD], [OLD, NEW], [NEW]]) {
      await serve(keyed((world = new MemoryWorld()), 'rm-1', [NEW, OLD]));
      await come(keyed(world, 'fe-1', keys));
      expect(served).to.have.length(1);
    }
  });

  it('rejects a peer without a key, and names the remedy', async () => {
    const heard = await come(world.network.transport('fe-1'));
    expect(refusalIn(heard)).to.match(/^rm-1 asks for a cluster key.*--cluster-key FILE/);
    expect(served).to.deep.equal([]);
    expect(rejections[0]).to.match(/asks for a cluster key/);
  });

  it('rejects another key, and names both keys', async () => {
    const words = refusalIn(await come(keyed(world, 'fe-1', [NEW])));
    expect(words).to.include(OLD.id).and.include(NEW.id).and.include('--cluster-key FILE');
    expect(served).to.deep.equal([]);
  });

  it('rejects a peer that names the key but cannot prove it', async () => {
    // A KeyedTransport would give up at the challenge, so the replica would never check its proof.
    const own = { name: 'fe-1' as Name, nonce: drawNonce() };
    const wrongKey = { id: OLD.id, secret: NEW.secret };
    const dialled = world.network.transport('fe-1').dial(ADDRESS);
    await world.passMs(100);
    const connection = await dialled;
    const heard = hear(connection);
    connection.send(openingFrame(own, [wrongKey]));
    await world.until(() => heard.frames.length > 0, 'a challenge');
    const challenge = readChallenge(heard.frames[0] as Uint8Array) ?? expect.fail('no challenge');
    connection.send(proofFrame(own, challenge, wrongKey));
    await world.passMs(100);
    expect(served).to.deep.equal([]);
    expect(refusalIn(heard)).to.match(/^fe-1 names a cluster key and does not have it/);
  });

  it('rejects a replayed handshake', async () => {
    const said: Uint8Array[] = [];
    const inner = recording(world.network.transport('fe-1'), [], said);
    await come(keyed(world, 'fe-1', [OLD], inner));
    expect(served).to.have.length(1);
    expect(said).to.have.length(3);
    let heard: Heard | null = null;
    void world.network
      .transport('stranger')
      .dial(ADDRESS)
      .then((connection) => {
        heard = hear(connection);
        for (const frame of said) connection.send(frame);
      });
    await world.until(() => heard !== null, 'a connection');
    await world.passMs(100);
    expect((heard as unknown as Heard).messages.at(-1)).to.include({ code: 'UNAUTHORIZED' });
    expect(served).to.have.length(1);
  });

  it('is rejected if it replays an earlier challenge', async () => {
    const heard: Uint8Array[] = [];
    const inner = recording(world.network.transport('fe-1'), [], [], heard);
    await come(keyed(world, 'fe-1', [OLD], inner));
    const [challenge] = heard;
    world = new MemoryWorld();
    let answers = 0;
    await world.network.transport('rm-1').listen({
      address: ADDRESS,
      onConnection: (connection) => {
        connection.onFrame = () => {
          answers++;
          connection.send(challenge as Uint8Array);
        };
      },
    });
    const words = refusalIn(await come(keyed(world, 'fe-1', [OLD])));
    expect(words).to.match(/does not have it/);
    expect(answers, 'the proof is not sent').to.equal(1);
  });

  it('rejects a hello whose name differs from the name in the proof', async () => {
    const heard = await come(keyed(world, 'fe-1', [OLD]), 'fe-2');
    expect(refusalIn(heard)).to.match(
      /fe-1 authenticated with the cluster key, but the hello names fe-2/,
    );
    expect(served[0]?.messages).to.deep.equal([]);
  });

  it('learns that a peer has no key, and that peer logs the remedy', async () => {
    const told: string[] = [];
    const links = new Links({
      ...{ onHello: () => null, onMessage: () => {}, onDown: () => {}, onDirty: () => {} },
      onProblem: ({ line }) => told.push(line),
    });
    world = new MemoryWorld();
    await world.network.transport('rm-1').listen({
      address: ADDRESS,
      onConnection: (connection) => void links.add(connection),
    });
    const words = refusalIn(await come(keyed(world, 'fe-1', [OLD])));
    expect(words).to.match(/presented to a process that has none: .*--cluster-key FILE/);
    expect(told.join()).to.include(words);
  });

  it('does not connect to an older peer that asks for no key', async () => {
    world = new MemoryWorld();
    const open = world.network.transport('rm-1');
    await open.listen({
      address: ADDRESS,
      onConnection: (connection) => {
        connection.onFrame = () => {
          const words = { kind: 'rejected', code: 'INVALID', message: 'malformed frame' } as const;
          for (const frame of encodeFrames([words])) connection.send(frame);
        };
      },
    });
    const heard = await come(keyed(world, 'fe-1', [OLD]));
    expect(heard.messages[0]).to.include({ kind: 'rejected', code: 'UNAUTHORIZED' });
    expect(JSON.stringify(heard.messages)).to.include('--cluster-key FILE');
  });
});

/** Notes what passes: as texts both ways, and the frames that were sent. */
function recording(
  inner: Transport,
  lines: string[],
  sent: Uint8Array[] = [],
  heard: Uint8Array[] = [],
): Transport {
  return {
    listen: (init) => inner.listen(init),
    dial: async (address) => {
      const connection = await inner.dial(address);
      const note = (frame: Uint8Array): void => void lines.push(Buffer.from(frame).toString());
      return {
        remote: connection.remote,
        get bufferedBytes() {
          return connection.bufferedBytes;
        },
        set onFrame(onFrame: (frame: Uint8Array) => void) {
          connection.onFrame = (frame) => {
            note(frame);
            heard.push(frame);
            onFrame(frame);
          };
        },
        get onFrame() {
          return connection.onFrame;
        },
        set onClose(onClose: (error: string | null) => void) {
          connection.onClose = onClose;
        },
        get onClose() {
          return connection.onClose;
        },
        send: (frame) => {
          note(frame);
          sent.push(frame);
          connection.send(frame);
        },
        accepted: () => connection.accepted(),
        close: (reason) => connection.close(reason),
      };
    },
  };
}
