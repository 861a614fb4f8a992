/** A scripted process that holds the credential of a branch, and sends whatever a test wants to a member. */

import { frontendName, memberIdOf, type Name, originOf } from '../../../src/base/ids.js';
import type { Connection } from '../../../src/platform/ports/transport.js';
import { ANONYMOUS } from '../../../src/server/shared/ask.js';
import { serviceIdentity } from '../../../src/server/shared/handshake.js';
import { VectorTimestamp } from '../../../src/timestamp/vector-timestamp.js';
import { decodeFrame, encodeFrames, PROTOCOL_VERSIONS } from '../../../src/wire/codec.js';
import type {
  FrontendHello,
  Hello,
  JoinerHello,
  Message,
  ReplicaHello,
} from '../../../src/wire/messages.js';
import type { World } from '../world.js';

/** Long enough for a member to answer. */
const ANSWER_MS = 20;

export interface Hellos {
  readonly joiner: JoinerHello;
  readonly frontend: FrontendHello;
  readonly replica: ReplicaHello;
}

export class ScriptedLink {
  readonly received: Message[] = [];
  isOpen = true;
  readonly #world: World;
  readonly #connection: Connection;

  constructor(world: World, connection: Connection) {
    this.#world = world;
    this.#connection = connection;
    connection.onFrame = (frame) => this.received.push(...decodeFrame(frame));
    connection.onClose = () => void (this.isOpen = false);
  }

  /** Resolves with what has arrived since. */
  async send(...messages: Message[]): Promise<Message[]> {
    const before = this.received.length;
    for (const frame of encodeFrames(messages)) this.#connection.send(frame);
    await this.#world.run(ANSWER_MS);
    return this.received.slice(before);
  }

  async close(): Promise<void> {
    this.#connection.close({ kind: 'normal', message: 'done' });
    await this.#world.run(ANSWER_MS);
  }
}

export class StolenBranch {
  readonly name: Name;
  readonly #world: World;

  /** Enrols a branch that never runs. */
  static async enrol(world: World): Promise<StolenBranch> {
    const host = world.addBranch();
    world.forget(host);
    const isKnown = () => world.replicas.every(({ driver }) => driver?.credentials.has(host.name));
    await world.until(world.becomes('the enrolment', 5000, isKnown));
    return new StolenBranch(world, host.name);
  }

  private constructor(world: World, name: Name) {
    this.#world = world;
    this.name = name;
  }

  async connect(member: string, hello: Hello): Promise<ScriptedLink> {
    const world = this.#world;
    const transport = world.keys?.transport(this.name, this.name);
    if (transport === undefined) throw new Error('the world has no keys');
    const dialled = transport.dial(world.replica(member).address);
    const link = await world.until(dialled.then((each) => new ScriptedLink(world, each)));
    await link.send(hello);
    return link;
  }

  /** Returns the hellos that an honest branch of this name would send. */
  async hellos(): Promise<Hellos> {
    const { name } = this;
    const common = { kind: 'hello', protocol: PROTOCOL_VERSIONS } as const;
    const joiner = {
      ...({ ...common, role: 'joiner', name, isBranch: true, replaces: true } as const),
      ...{ initialHash: null, clusterId: null, ...serviceIdentity(this.#world.service) },
    };
    const question = await this.connect('rm-1', { ...joiner, name: ANONYMOUS });
    await question.close();
    const member = question.received[0] as ReplicaHello;
    const memberId = memberIdOf(name, 'stolen');
    return {
      joiner,
      frontend: {
        ...{ ...common, role: 'frontend', name: frontendName(name) as Name, isAtBranch: true },
        ...{ address: '', cluster: member.cluster, operations: [] },
      },
      replica: {
        ...{ ...member, name, memberId, origin: originOf(memberId, 'start'), address: '' },
        ...{ branch: 'plain', joins: 'add', replicaTimestamp: VectorTimestamp.zero },
      },
    };
  }
}
