/** Asks one replica or many over short-lived connections. A replica's hello names its cluster and the members. */

import { isError } from '../../base/any-realm.js';
import { HearsayError } from '../../base/errors.js';
import type { Name } from '../../base/ids.js';
import type { Scheduler } from '../../platform/ports/scheduler.js';
import type { Connection, Transport } from '../../platform/ports/transport.js';
import type { Service } from '../../engine/service/define.js';
import { errorCodeOf, isTlsProblem } from '../../platform/runtime/network-errors.js';
import { decodeFrame, encodeFrames, PROTOCOL_VERSIONS } from '../../wire/codec.js';
import type { Message, ReplicaHello } from '../../wire/messages.js';
import type { NotServing } from '../../wire/messages/membership.js';
import { agreedVersion, OLDEST_PROTOCOL } from '../../wire/versions.js';
import { serviceIdentity } from './handshake.js';
import { Pacer } from './pacing/pacer.js';

/** How long a replica may take to answer a hello. */
const HELLO_MS = 3000;

/** The name for mere questions. With the caller's real name, a replica would report a duplicate. */
export const ANONYMOUS = 'who-is-there' as Name;

export interface Network {
  readonly transport: Transport;
  readonly scheduler: Scheduler;
  readonly service: Service;
}

/** How the caller introduces itself. */
export interface Asker extends Network {
  readonly name: Name;
  /** The initial state that the cluster must have begun with, or null for any. */
  readonly initialHash: string | null;
  /** True if the caller replaces a dead member with the same name. */
  readonly replaces: boolean;
  /** The caller is to become a branch. @default false */
  readonly isBranch?: boolean;
  /** The wanted cluster, or null for any. Replicas of other clusters answer UNAVAILABLE. */
  readonly clusterId: string | null;
}

export function anonymous(
  { transport, scheduler, service }: Network,
  clusterId: string | null,
): Asker {
  return {
    transport,
    scheduler,
    service,
    clusterId,
    name: ANONYMOUS,
    initialHash: null,
    replaces: true,
  };
}

/** The peer answered, but rejected the caller. */
export class PeerRefusal extends HearsayError {
  /** What a peer without a running identity reports of its data. */
  notServing: NotServing | null = null;
}

/**
 * Exchanges hellos and leaves the conversation open. Rejects with a Refusal, or with another Error
 * if the address does not answer.
 */
export async function askReplica(
  { transport, scheduler, service, name, initialHash, replaces, isBranch, clusterId }: Asker,
  address: string,
): Promise<{ readonly conversation: Conversation; readonly hello: ReplicaHello }> {
  const conversation = new Conversation(await transport.dial(address), scheduler);
  try {
    conversation.say({
      kind: 'hello',
      role: 'joiner',
      protocol: PROTOCOL_VERSIONS,
      name,
      initialHash,
      replaces,
      clusterId,
      ...(isBranch === true && { isBranch }),
      ...serviceIdentity(service),
    });
    const answer = await conversation.hear(HELLO_MS);
    if (answer.kind === 'hello' && answer.role === 'replica') {
      conversation.version = agreedVersion(answer.protocol);
      return { conversation, hello: answer };
    }
    if (answer.kind === 'rejected') throw new PeerRefusal(answer.code, answer.message);
    if (answer.kind === 'not-serving')
      throw Object.assign(new PeerRefusal('UNAVAILABLE', answer.message), { notServing: answer });
    throw new PeerRefusal('INVALID', 'the peer is not a replica');
  } catch (error) {
    conversation.close('the handshake failed');
    throw error;
  }
}

/** Returns the hello at an address, or why there is none. */
export async function helloAt(asker: Asker, address: string): Promise<ReplicaHello | Error> {
  try {
    const { conversation, hello } = await askReplica(asker, address);
    conversation.close('only the hello was needed');
    return hello;
  } catch (error) {
    return isError(error) ? error : new Error(String(error));
  }
}

export interface Answers {
  readonly hellos: readonly ReplicaHello[];
  readonly refusals: readonly PeerRefusal[];
  /** Set if a process listens at an address, but TLS failed. */
  readonly tlsFailure: string | null;
}

/**
 * Asks all addresses at once, and returns the answers in the order of their arrival. Silent addresses are left out.
 * With `patienceMs`, waits at most that long after the first hello.
 */
export async function askAll(
  asker: Asker,
  addresses: readonly string[],
  patienceMs?: number,
): Promise<Answers> {
  let tlsFailure: string | null = null;
  const hellos: ReplicaHello[] = [];
  const refusals: PeerRefusal[] = [];
  await new Promise<void>((resolve) => {
    const questions = addresses.map(async (address) => {
      const answer = await helloAt(asker, address);
      if (answer instanceof PeerRefusal) refusals.push(answer);
      else if (isError(answer)) {
        if (isTlsProblem(errorCodeOf(answer.cause))) tlsFailure = answer.message;
      } else {
        hellos.push(answer);
        if (hellos.length === 1 && patienceMs !== undefined)
          asker.scheduler.after(patienceMs, resolve);
      }
    });
    void Promise.all(questions).then(() => resolve());
  });
  return { hellos: [...hellos], refusals: [...refusals], tlsFailure };
}

const CLOSED = new HearsayError('UNAVAILABLE', 'the peer closed the connection');

/** A connection on which the caller sends a request and awaits its answer, one at a time. */
export class Conversation {
  /** The protocol version, once the hellos have settled it. */
  version: number = OLDEST_PROTOCOL;
  readonly #connection: Connection;
  readonly #scheduler: Scheduler;
  readonly #pacer: Pacer;
  readonly #arrived: Message[] = [];
  #end: HearsayError | null = null;
  /** Wakes `hear`. */
  #onArrival: () => void = () => {};

  constructor(connection: Connection, scheduler: Scheduler) {
    this.#connection = connection;
    this.#scheduler = scheduler;
    this.#pacer = new Pacer(
      {
        encode: (messages) => encodeFrames(messages, this.version),
        send: (frame) => connection.send(frame),
      },
      scheduler,
    );
    connection.onFrame = (frame) => this.#onFrame(frame);
    connection.onClose = (error) => {
      this.#end ??= error === null ? CLOSED : new HearsayError('UNAVAILABLE', error);
      this.#onArrival();
    };
  }

  say(message: Message): void {
    for (const frame of encodeFrames([message], this.version)) this.#connection.send(frame);
  }

  /** The next message. Rejects with HearsayError: TIMEOUT after `withinMs` of silence, or what ended the connection. */
  async hear(withinMs: number): Promise<Message> {
    let isLate = false;
    for (;;) {
      const message = this.#arrived.shift();
      if (message !== undefined) return message;
      if (this.#end !== null) throw this.#end;
      if (isLate) throw new HearsayError('TIMEOUT', `no answer within ${withinMs / 1000} s`);
      isLate = await new Promise<boolean>((resolve) => {
        const timer = this.#scheduler.after(withinMs, () => resolve(true));
        this.#onArrival = () => {
          timer.cancel();
          resolve(false);
        };
      });
    }
  }

  close(message: string): void {
    this.#end ??= CLOSED;
    this.#connection.close({ kind: 'normal', message });
    this.#onArrival();
  }

  #onFrame(frame: Uint8Array): void {
    try {
      const messages = decodeFrame(frame);
      this.#arrived.push(...(this.#pacer.receive(messages) ?? messages));
    } catch (error) {
      if (!(error instanceof HearsayError)) throw error;
      this.#end ??= error;
    }
    this.#onArrival();
  }
}
