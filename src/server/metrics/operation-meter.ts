/** Counts what clients ask of a front end, how it ended, and how long it took. */

import { LIMITS } from '../../base/limits.js';
import type { OperationDescription } from '../../wire/messages.js';
import type { LinkId } from '../../runtime/links.js';
import type { ClientAnswer, ClientRequest } from '../frontend/request-check.js';
import { Distribution, REQUEST_SECONDS } from './distribution.js';
import type { Sample } from './metric.js';

/** Copies of an update: hardly anybody has more replicas. */
const COPIES = [1, 2, 3, 4, 5, 7, 9];

/** How long requests of the same labels took. */
interface Series {
  readonly labels: Sample['labels'];
  readonly seconds: Distribution;
}

/** Requests of one kind and ordering. */
interface Family {
  readonly labels: Sample['labels'];
  /** By how they ended: a guarantee, the code of an error, or `OK`. Each word means one thing only. */
  readonly byEnd: Map<string, Series>;
}

/** A request under way. */
interface Begun {
  readonly family: Family;
  readonly atMs: number;
}

const familyOf = (labels: Sample['labels']): Family => ({ labels, byEnd: new Map() });

export class OperationMeter {
  readonly copies = new Distribution(COPIES);
  readonly #queries = familyOf({ kind: 'query' });
  readonly #lookups = familyOf({ kind: 'lookup' });
  readonly #updates = {
    causal: familyOf({ kind: 'update', ordering: 'causal' }),
    forced: familyOf({ kind: 'update', ordering: 'forced' }),
    /** There is no such operation. */
    unknown: familyOf({ kind: 'update' }),
  };
  readonly #byOperation: ReadonlyMap<string, Family>;
  readonly #begun = new Map<LinkId, Map<number, Begun>>();

  constructor(operations: readonly OperationDescription[]) {
    this.#byOperation = new Map(
      operations.map(({ name, ordering }) => [name, this.#updates[ordering ?? 'unknown']]),
    );
  }

  /** What was answered, by kind, ordering, guarantee and outcome. */
  get operations(): readonly Series[] {
    const families = [...Object.values(this.#updates), this.#queries, this.#lookups];
    return families.flatMap(({ byEnd }) => [...byEnd.values()]);
  }

  begin(client: LinkId, request: ClientRequest, atMs: number): void {
    let begun = this.#begun.get(client);
    if (begun === undefined) {
      begun = new Map<number, Begun>();
      this.#begun.set(client, begun);
    }
    // Nobody is told what came twice: such a request is never answered, and must not stay.
    if (begun.size >= LIMITS.connectionRequests) begun.clear();
    begun.set(request.requestId, { family: this.#familyOf(request), atMs });
  }

  end(client: LinkId, message: ClientAnswer, nowMs: number): void {
    const { requestId, kind } = message;
    const begun = this.#begun.get(client);
    const request = begun?.get(requestId);
    if (begun === undefined || request === undefined) return;
    begun.delete(requestId);
    // It comes again at once, with another stamp.
    if (kind === 'restamp') return;
    if (kind === 'updated') this.copies.observe(message.copies);
    const { family, atMs } = request;
    const end = kind === 'answered' ? message.guarantee : kind === 'failed' ? message.code : 'OK';
    let series = family.byEnd.get(end);
    if (series === undefined) {
      const outcome = kind === 'failed' ? message.code : 'OK';
      const reached = kind === 'answered' ? { guarantee: message.guarantee } : {};
      const labels = { ...family.labels, ...reached, outcome };
      series = { labels, seconds: new Distribution(REQUEST_SECONDS) };
      family.byEnd.set(end, series);
    }
    series.seconds.observe((nowMs - atMs) / 1000);
  }

  /** Nobody waits for the requests of a client that is gone: they are not counted. */
  forget(client: LinkId): void {
    this.#begun.delete(client);
  }

  #familyOf({ kind, operation }: ClientRequest): Family {
    if (kind === 'client-query') return this.#queries;
    if (kind === 'client-lookup') return this.#lookups;
    return this.#byOperation.get(operation) ?? this.#updates.unknown;
  }
}
