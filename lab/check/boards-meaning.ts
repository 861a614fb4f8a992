/**
 * Interprets a history of the service `boards`. An answer lists the edits that it includes, with their stamps, and its
 * rows must be the model's rows for those edits. The other checkers decide whether the list is allowed: each edit is a
 * register, and so is the latest edit of each board.
 */

import { z } from 'zod';
import { modelRows, type TableWrite } from './boards-model.js';
import type { ForcedService } from './forced-service.js';
import type { History, HistoryOperation } from './history.js';
import { identityOf, type Meaning, MeaningBuilder } from './meaning.js';
import { describe, oddAnswer } from './words.js';

const ANSWER = z.object({
  rows: z.record(z.string(), z.looseObject({ title: z.string() })),
  edits: z
    .array(z.object({ tag: z.string(), stamp: z.string(), timeMs: z.number(), runs: z.number() }))
    .optional(),
});

type Answer = z.infer<typeof ANSWER>;

interface Edit {
  readonly register: number;
  readonly writes: readonly TableWrite[];
  stamp?: string;
}

/** A payment is an edit, so the general checks of the total order and the model cover it. */
export const boardsForced: ForcedService = {
  updates: new Set(['pay']),
  queries: new Set(),
  check: () => ({ findings: [], notes: [] }),
};

export function boardsMeaning(history: History): Meaning {
  const { operations } = history;
  const builder = new MeaningBuilder(history, boardsForced.updates);
  const boards = new Map<number, Board>();
  const boardOf = ({ args }: HistoryOperation): Board => {
    const number = Number(args['board']);
    const board = boards.get(number) ?? new Board(number, operations, builder);
    boards.set(number, board);
    return board;
  };
  operations.forEach((operation, index) => {
    if (operation.kind === 'update') boardOf(operation).edit(index, operation);
  });
  operations.forEach((operation, index) => {
    if (operation.outcome.kind !== 'answered') return;
    const { data } = ANSWER.safeParse(operation.outcome.value);
    if (data === undefined) builder.violations.push(oddAnswer(operations, index));
    else boardOf(operation).read(index, data);
  });
  return builder.finish();
}

class Board {
  readonly #number: number;
  readonly #operations: readonly HistoryOperation[];
  readonly #builder: MeaningBuilder;
  readonly #latest: number;
  readonly #edits = new Map<string, Edit>();

  constructor(number: number, operations: readonly HistoryOperation[], builder: MeaningBuilder) {
    this.#number = number;
    this.#operations = operations;
    this.#builder = builder;
    this.#latest = builder.register(`the latest edit of board ${number}`, 'none');
  }

  edit(index: number, { args }: HistoryOperation): void {
    const tag = String(args['tag']);
    const register = this.#registerOf(tag);
    this.#edits.set(tag, { register, writes: args['writes'] as readonly TableWrite[] });
    this.#builder.write(index, register, 'included');
    this.#builder.write(index, this.#latest, tag);
  }

  read(index: number, { rows, edits }: Answer): void {
    // Without the list, an answer reveals only the edits whose tags are its titles.
    const tags = edits?.map(({ tag }) => tag) ?? Object.values(rows).map(({ title }) => title);
    const included = new Set(tags.filter((tag) => tag !== 'initial'));
    for (const tag of included) this.#builder.read(index, this.#registerOf(tag), 'included');
    if (edits === undefined) return;
    for (const [tag, { register }] of this.#edits) {
      if (!included.has(tag)) this.#builder.read(index, register, 'missing');
    }

    const ordered = edits.toSorted((one, other) => (one.stamp < other.stamp ? -1 : 1));
    this.#builder.read(index, this.#latest, ordered.at(-1)?.tag ?? 'none');
    const timed = ordered.map(({ tag, stamp, timeMs, runs }) => {
      if (runs !== 1) this.#report(index, 'exactly once', `shows that ${tag} ran ${runs} times`);
      const edit = this.#edits.get(tag);
      if (edit !== undefined && (edit.stamp ??= stamp) !== stamp)
        this.#report(index, 'exactly once', `has ${tag} at ${stamp}, not at ${edit.stamp}`);
      return { timeMs, writes: edit?.writes ?? [] };
    });
    const [shown, expected] = [identityOf(rows), modelRows(this.#number, timed)];
    if (shown === expected) return;
    const words = `showed ${shown}, but its edits give ${expected}: ${identityOf(timed)}`;
    this.#report(index, 'merge rules', words);
  }

  #registerOf(tag: string): number {
    return this.#builder.register(`edit ${tag} of board ${this.#number}`, 'missing');
  }

  #report(index: number, promise: string, what: string): void {
    const words = `${describe(this.#operations, index)} ${what}`;
    this.#builder.violations.push({ promise, words, operations: [index] });
  }
}
