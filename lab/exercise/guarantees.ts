/** What a student's replica must guarantee. The history checker judges the clients' reads, and names the guarantee. */

import { checkHistory } from '../check/check-history.js';
import type { HistoryOperation } from '../check/history.js';

export const GUARANTEES: Readonly<Record<string, string>> = {
  'read your writes': "A read includes its client's earlier writes.",
  'monotonic reads': 'A read includes all that its client has read before.',
  'monotonic writes': "A read that includes a write also includes that writer's earlier writes.",
  'writes follow reads': 'A read that includes a write also includes what that writer had read.',
  causality: 'A read that includes a write also includes all that led to that write.',
  durability: 'Once gossip has spread, every replica shows every acknowledged write.',
  progress: 'Once gossip has spread, every replica answers every client.',
  'bounded logs': 'Once gossip has spread, no replica keeps a record.',
  'lean gossip': 'Gossip carries no record that its receiver has reported.',
};

/** Ends a run. Without a guarantee, a student's function has failed or returned a value of the wrong type. */
export class Failure extends Error {
  readonly guarantee: string | null;

  constructor(guarantee: string | null, message: string) {
    super(message);
    this.guarantee = guarantee;
  }
}

/** The clients' writes and answered reads. To the checker, each word is a key of the service `kv`. */
export class ClientHistory {
  readonly #operations: HistoryOperation[] = [];

  wrote(client: string, step: number, word: string, copies: number): void {
    const request = { kind: 'update', operation: 'set', args: { key: word, value: true } } as const;
    this.#add(client, step, { ...request, outcome: { kind: 'updated', copies }, final: false });
  }

  read(client: string, step: number, words: readonly string[], final: boolean): void {
    const value = words.map((key) => ({ key, value: true }));
    const outcome = { kind: 'answered', value, guarantee: 'causal' } as const;
    this.#add(client, step, {
      kind: 'query',
      operation: 'scan',
      args: { prefix: '' },
      outcome,
      final,
    });
  }

  /** Returns the first read that breaks a guarantee, with its step. */
  check(): { readonly failure: Failure; readonly step: number } | null {
    const operations = this.#operations;
    const { violations } = checkHistory({
      service: 'kv',
      leastCopies: 1,
      operations,
      finalHashes: {},
    });
    const [first] = violations.toSorted((a, b) => (a.operations[0] ?? 0) - (b.operations[0] ?? 0));
    if (first === undefined) return null;
    const [read, missed] = first.operations.map((index) => operations[index]);
    if (read === undefined || missed === undefined) throw new Error(first.words);
    const word = String(missed.args['key']);
    const message = `The read in step ${read.calledMs} lacks ${word}, which ${missed.session} wrote in step ${missed.calledMs}.`;
    return { failure: new Failure(first.promise, message), step: read.calledMs };
  }

  #add(
    session: string,
    step: number,
    request: Pick<HistoryOperation, 'kind' | 'operation' | 'args' | 'outcome' | 'final'>,
  ): void {
    const called = 2 * this.#operations.length;
    this.#operations.push({
      ...{ session, user: '', sentTo: null, answeredBy: null },
      ...{ called, returned: called + 1, calledMs: step, returnedMs: step },
      ...request,
    });
  }
}
