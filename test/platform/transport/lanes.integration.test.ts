/** Several connections over one WebSocket: the same promises as alone, and what only they can do wrong. */

import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'chai';
import { type WebSocket, WebSocketServer } from 'ws';
import type { Connection, Listener, ListenInit } from '../../../src/platform/ports/transport.js';
import {
  type Piece,
  PIECE,
  joinPieces,
  HEAD_BYTES,
} from '../../../src/platform/transport/lane-format.js';
import {
  type Cable,
  Lanes,
  LANES_HEADER,
  LANES_VERSION,
} from '../../../src/platform/transport/lanes.js';
import { SharedTransport } from '../../../src/platform/transport/shared.js';
import type { TransportLimits } from '../../../src/platform/transport/limits.js';
import { WebSocketTransport } from '../../../src/platform/transport/ws-transport.js';
import { transportContract } from '../contract/transport-contract.js';
import { bytes, eventually } from './support.js';

const sharing = (limits: Partial<TransportLimits> = {}): SharedTransport =>
  new SharedTransport(new WebSocketTransport(limits));

transportContract('SharedTransport', async (limits) => {
  const listeners: Listener[] = [];
  const server = new WebSocketTransport(limits);
  return {
    server: {
      dial: (address) => server.dial(address),
      listen: async (init) => {
        const listener = await server.listen(init);
        listeners.push(listener);
        return listener;
      },
    },
    client: sharing(limits),
    anyAddress: '127.0.0.1:0',
    until: eventually,
    settle: () => sleep(20),
    close: async () => {
      await Promise.all(listeners.map((listener) => listener.close()));
    },
  };
});

describe('the connection under lanes', () => {
  it('is quiet only as long as each lane allows', () => {
    let quietMs = (): number => Number.NaN;
    const cable = {
      send: () => {},
      allowQuiet: (given: () => number) => void (quietMs = given),
    } as unknown as Cable;
    const lanes = new Lanes({ cable, frameBytes: 100, most: 2, later: () => {} });
    expect(quietMs()).to.equal(0);
    lanes.open().allowQuiet(() => 500);
    const second = lanes.open();
    expect(quietMs()).to.equal(0);
    second.allowQuiet(() => 900);
    expect(quietMs()).to.equal(500);
  });
});

describe('Lanes', () => {
  let listener: Listener;
  let served: Connection[];
  let ends: (string | null)[];
  let rejections: string[];
  let transport: SharedTransport;

  /** Answers each frame with itself, and accepts whoever sends one. */
  const echo = (connection: Connection): void => {
    served.push(connection);
    connection.onFrame = (frame) => {
      connection.accepted();
      connection.send(frame);
    };
    connection.onClose = (error) => ends.push(error);
  };

  async function listen(
    limits: Partial<TransportLimits> = {},
    onConnection: ListenInit['onConnection'] = echo,
  ): Promise<void> {
    [served, ends, rejections] = [[], [], []];
    transport = sharing(limits);
    listener = await new WebSocketTransport(limits).listen({
      address: '127.0.0.1:0',
      onConnection,
      onRejected: (what) => rejections.push(what),
    });
  }

  afterEach(() => listener.close());

  /** A connection that has said something and heard it again. */
  async function connect(word = 'hello'): Promise<Connection> {
    const connection = await transport.dial(listener.address);
    const heard: string[] = [];
    connection.onFrame = (frame) => heard.push(Buffer.from(frame).toString());
    connection.send(bytes(word));
    await eventually(() => heard.length > 0, 'the echo comes');
    expect(heard).to.deep.equal([word]);
    return connection;
  }

  const places = (): Set<string> => new Set(served.map(({ remote }) => remote));

  it('are of one WebSocket, also those that are dialled at the same time', async () => {
    await listen();
    await Promise.all([connect('a'), connect('b'), connect('c')]);
    await connect('d');
    expect([served.length, places().size]).to.deep.equal([4, 1]);
  });

  it('end one by one, and the WebSocket with the last', async () => {
    await listen();
    const [one, other] = [await connect(), await connect()];
    one.close({ kind: 'normal', message: '' });
    await eventually(() => ends.length === 1, 'the first one ends');
    other.send(bytes('still here'));
    // The WebSocket serves new lanes until the server's goodbye has reached the client.
    const hasEnded = new Promise((resolve) => (other.onClose = resolve));
    other.close({ kind: 'normal', message: '' });
    await hasEnded;
    await connect();
    expect([served.length, places().size, ends]).to.deep.equal([3, 2, [null, null]]);
  });

  it('are not begun where somebody has given one up', async () => {
    await listen();
    const [one, other] = [await connect(), await connect()];
    one.close({ kind: 'going-away', message: 'requests got no answer' });
    await connect();
    expect(places().size).to.equal(2);
    other.send(bytes('still served'));
    await eventually(() => ends.length === 1, 'only the one that was given up ends');
  });

  it('share what becomes of a dial, and dial anew after it', async () => {
    await listen();
    const { address } = listener;
    await listener.close();
    const dials = await Promise.allSettled([transport.dial(address), transport.dial(address)]);
    for (const dial of dials) {
      expect(dial.status === 'rejected' && String(dial.reason)).to.contain('nothing listens at');
    }
    await listen();
    await connect();
  });

  it('take places as connections do: one that says nothing goes, others stay', async () => {
    await listen({ helloMs: 300 });
    const accepted = await connect();
    const silent = await transport.dial(listener.address);
    const words: (string | null)[] = [];
    silent.onClose = (error) => words.push(error);
    await eventually(() => words.length > 0, 'the silent one is closed');
    expect(words[0]).to.contain('no hello within 300 ms');
    accepted.send(bytes('alive'));
    await connect();
    expect(places().size).to.equal(1);
  });

  it('are refused where there is no room, each for itself', async () => {
    await listen({ connections: 8, newcomers: 4 });
    for (let i = 0; i < 4; i++) await connect();
    const late = await transport.dial(listener.address);
    const words: (string | null)[] = [];
    late.onClose = (error) => words.push(error);
    late.send(bytes('hello'));
    await eventually(() => words.length > 0, 'the fifth one is refused');
    expect(words[0]).to.contain('no room for another connection');
    await eventually(() => ends.length > 0, "the listener receives the client's goodbye");
    expect(ends).to.have.length(1);
  });

  it('count once if each has a WebSocket of its own', async () => {
    await listen({ addressConnections: 3 });
    for (let i = 0; i < 3; i++) {
      transport = sharing();
      await connect();
    }
    expect([places().size, ends]).to.deep.equal([3, []]);
    expect(await sharing().dial(listener.address).catch(String)).to.contain('has no room');
  });

  it('may not send much before they are accepted', async () => {
    await listen({ helloBytes: 1000 }, (connection) => {
      served.push(connection);
      if (served.length === 1) connection.accepted();
      connection.onClose = (error) => ends.push(error);
    });
    await transport.dial(listener.address);
    const long = await transport.dial(listener.address);
    await eventually(() => served.length === 2, 'both are there');
    long.send(new Uint8Array(2000));
    await eventually(() => ends.length === 1, 'the second one is closed');
    expect(ends[0]).to.equal('more than 1000 bytes came before an accepted hello');
    expect(rejections[0]).to.contain('sent more than 1000 bytes');
  });

  it('may all say hello before the first one is accepted', async () => {
    await listen({ helloBytes: 1000 }, (connection) => {
      served.push(connection);
      connection.onFrame = () => {
        // As where a token has to be looked at: others say hello meanwhile.
        if (served.length === 20) for (const each of served) each.accepted();
      };
      connection.onClose = (error) => ends.push(error);
    });
    const dialled = await Promise.all(
      Array.from({ length: 20 }, () => transport.dial(listener.address)),
    );
    for (const connection of dialled) connection.send(new Uint8Array(600));
    await eventually(() => served.length === 20, 'all have come');
    for (const connection of dialled) connection.close({ kind: 'normal', message: '' });
    await eventually(() => ends.length === 20, 'all have gone');
    expect([new Set(ends), rejections]).to.deep.equal([new Set([null]), []]);
  });

  const open = (lane: number): Piece => ({ lane, kind: PIECE.open, bytes: bytes('') });
  const frame = (lane: number): Piece => ({ lane, kind: PIECE.frame, bytes: bytes('x') });
  const BROKEN: Readonly<Record<string, readonly Piece[]>> = {
    'a piece ends too early': [],
    'there is no lane 7': [open(1), frame(7)],
    'no lane 1 can begin': [open(1), open(1)],
    'there is no piece of kind 9': [open(1), { ...frame(1), kind: 9 }],
    'more than 3 at the same time': [1, 2, 3, 4].map(open),
  };
  for (const [words, pieces] of Object.entries(BROKEN)) {
    it(`end with the WebSocket when it is broken: ${words}`, async () => {
      await listen({ socketLanes: 3 });
      const asked = { [LANES_HEADER]: LANES_VERSION };
      const dialled = await new WebSocketTransport().dialWith(listener.address, asked);
      const { connection, headers } = dialled;
      expect(headers[LANES_HEADER]).to.equal(LANES_VERSION);
      const said: (string | null)[] = [];
      connection.onClose = (error) => said.push(error);
      const length = pieces.reduce((sum, piece) => sum + HEAD_BYTES + piece.bytes.length, 0);
      connection.send(pieces.length === 0 ? bytes('short') : joinPieces(pieces, length));
      await eventually(() => said.length > 0, 'it is closed');
      expect(said[0]).to.contain(`broken lanes: ${words}`);
      await eventually(() => ends.length === served.length, 'the owners of its lanes are told');
    });
  }

  it('are done without where a front end has none', async () => {
    await listen();
    const server = new WebSocketServer({ host: '127.0.0.1', port: 0 });
    const sockets: WebSocket[] = [];
    server.on('connection', (socket) => {
      sockets.push(socket);
      socket.on('message', (data) => socket.send(data));
    });
    await eventually(() => server.address() !== null, 'it listens');
    const { port } = server.address() as { port: number };
    const dials = ['a', 'b', 'c'].map(async (word) => {
      const connection = await transport.dial(`127.0.0.1:${port}`);
      return new Promise<string>((resolve) => {
        connection.onFrame = (each) => resolve(Buffer.from(each).toString());
        connection.send(bytes(word));
      });
    });
    expect(await Promise.all(dials)).to.deep.equal(['a', 'b', 'c']);
    expect(sockets).to.have.length(3);
    for (const socket of sockets) socket.terminate();
    server.close();
  });
});
