/**
 * A scripted front end for one replica, on the simulated or the real network. It can name any `prev`, send an update
 * to one replica only, and disconnect.
 */

import type { Name, SessionId } from '../../src/base/ids.js';
import { foundedCluster, UNKNOWN_CLUSTER } from '../../src/server/shared/handshake.js';
import type { Connection, Transport } from '../../src/platform/ports/transport.js';
import { isBuiltInUpdate } from '../../src/engine/execution/built-ins.js';
import type { Service } from '../../src/engine/service/define.js';
import { VectorTimestamp } from '../../src/timestamp/vector-timestamp.js';
import { decodeFrame, encodeFrames, PROTOCOL_VERSIONS } from '../../src/wire/codec.js';
import type {
  Acknowledged,
  Answer,
  Arguments,
  Declined,
  Message,
  Query,
  ReplicaHello,
  TraceEvent,
  Update,
} from '../../src/wire/messages.js';

export interface RawFrontendInit {
  readonly transport: Transport;
  /** The replica's address. */
  readonly address: string;
  readonly service: Service;
  /** The stamp of its updates, which real replicas need to be recent. @default the start of virtual time */
  readonly wallMs?: number;
  /** Its hello claims that it belongs to a branch. @default false */
  readonly isAtBranch?: boolean;
}

/** A replica's last message for a request. */
export type FinalAnswer = Acknowledged | Answer | Declined;

export class RawFrontend {
  readonly hello: ReplicaHello;
  /** All messages from the replica, in order. */
  readonly received: Message[] = [];
  readonly #connection: Connection;
  readonly #asked = new Map<number, (answer: FinalAnswer) => void>();
  readonly #service: Service;
  readonly #wallMs: number;
  #nextRequestId = 1;

  /** Connects and waits for the replica's hello. */
  static async connect(init: RawFrontendInit): Promise<RawFrontend> {
    const { transport, address, service, wallMs = 1_700_000_000_000 } = init;
    const connection = await transport.dial(address);
    const replicaHello = new Promise<ReplicaHello>((resolve, reject) => {
      connection.onFrame = (frame) => {
        const [first] = decodeFrame(frame);
        if (first?.kind === 'hello' && first.role === 'replica') resolve(first);
        else reject(new Error(`the replica began with ${JSON.stringify(first)}`));
      };
    });
    const [frame] = encodeFrames([
      {
        kind: 'hello',
        role: 'frontend',
        protocol: PROTOCOL_VERSIONS,
        name: 'fe-raw' as Name,
        address: '',
        cluster: foundedCluster(service, UNKNOWN_CLUSTER, 0),
        operations: [],
        ...(init.isAtBranch === true && { isAtBranch: true }),
      },
    ]);
    if (frame !== undefined) connection.send(frame);
    return new RawFrontend(connection, await replicaHello, service, wallMs);
  }

  private constructor(
    connection: Connection,
    hello: ReplicaHello,
    service: Service,
    wallMs: number,
  ) {
    this.#connection = connection;
    this.hello = hello;
    this.#service = service;
    this.#wallMs = wallMs;
    connection.accepted();
    connection.onFrame = (frame) => this.#onFrame(frame);
  }

  /** Sends an update to this replica; resolves with its answer. */
  update(
    operation: string,
    args: Arguments,
    fields: Partial<Update> & Pick<Update, 'session'>,
  ): Promise<FinalAnswer> {
    const isForced = isBuiltInUpdate(operation) || this.#service.orderingOf(operation) === 'forced';
    return this.#ask((requestId) => ({
      kind: 'update',
      requestId,
      n: 1,
      answered: 0,
      stamp: { physicalMs: this.#wallMs, logical: 0 },
      prev: VectorTimestamp.zero,
      operation,
      args,
      user: '',
      timeoutMs: 10_000,
      holders: isForced ? [] : [this.hello.name],
      ...fields,
    }));
  }

  /** Sends a query to this replica; resolves with its answer, never with `collected`. */
  query(operation: string, args: Arguments, fields: Partial<Query> = {}): Promise<FinalAnswer> {
    return this.#ask((requestId) => ({
      kind: 'query',
      requestId,
      prev: VectorTimestamp.zero,
      collect: false,
      precondition: null,
      operation,
      args,
      user: '',
      timeoutMs: 10_000,
      ...fields,
    }));
  }

  /** Subscribes to the replica's event log. */
  subscribeToEvents(): void {
    this.send({ kind: 'watch', on: true });
  }

  get events(): TraceEvent[] {
    return this.received.flatMap((message) => (message.kind === 'events' ? message.events : []));
  }

  /** Disconnects, as if the process had died. */
  vanish(): void {
    this.#connection.close({ kind: 'going-away', message: 'vanished' });
  }

  #ask(make: (requestId: number) => Message): Promise<FinalAnswer> {
    const requestId = this.#nextRequestId++;
    return new Promise((resolve) => {
      this.#asked.set(requestId, resolve);
      this.send(make(requestId));
    });
  }

  send(message: Message): void {
    for (const frame of encodeFrames([message])) this.#connection.send(frame);
  }

  #onFrame(frame: Uint8Array): void {
    for (const message of decodeFrame(frame)) {
      this.received.push(message);
      switch (message.kind) {
        case 'acknowledged':
        case 'answer':
        case 'declined':
          this.#asked.get(message.requestId)?.(message);
          this.#asked.delete(message.requestId);
          break;
        default:
          break;
      }
    }
  }
}

export function timestampOf(answer: FinalAnswer): VectorTimestamp {
  if (answer.kind === 'acknowledged') return answer.timestamp;
  throw new Error(`no acknowledgement came but ${JSON.stringify(answer)}`);
}

export function valueOf(answer: FinalAnswer): unknown {
  if (answer.kind === 'answer' && answer.outcome.kind === 'value') return answer.outcome.value;
  throw new Error(`no value came but ${JSON.stringify(answer)}`);
}

/** A session id for the n-th session of a test. */
export const sessionNumber = (n: number): SessionId =>
  `session-${String(n).padStart(6, '0')}` as SessionId;
