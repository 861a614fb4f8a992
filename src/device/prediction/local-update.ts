/** One of the service's updates on a device, which runs it to learn its writes before the cluster does (rule A43). */

import { HearsayError, thrownText } from '../../base/errors.js';
import { orElse } from '../../base/or-else.js';
import {
  ArgumentCheck,
  atTime,
  type MergedTables,
  type Part,
  partsIn,
  type Scope,
} from '../../engine/for-devices.js';
import type { Update } from '../../engine/contract/contract.js';
import type { QueuedUpdate } from '../../offline/api.js';
import { withoutPaths } from '../../offline/filled-arguments.js';
import type { StoredUpdate } from '../../offline/log/state.js';
import { type Arguments, copyArguments } from '../../wire/arguments.js';
import { withoutMark } from '../../wire/random-mark.js';
import type { Prediction, Recording } from './prediction.js';

export const isCheckedCausal = (update: Update): boolean =>
  update.ordering === 'causal' && update.check !== undefined;

export class LocalUpdate {
  readonly operation: string;
  readonly definition: Update;
  readonly tables: MergedTables;
  readonly hasLookup: boolean;
  readonly logsCall: boolean;
  /** For the arguments of the call, and those of the lookup. */
  readonly check: ArgumentCheck;
  readonly callCheck: ArgumentCheck;
  readonly #heldTables: readonly string[];

  constructor(
    operation: string,
    definition: Update,
    tables: MergedTables,
    heldTables: readonly string[],
  ) {
    const { args, lookup } = definition;
    this.operation = operation;
    this.definition = definition;
    this.tables = tables;
    this.hasLookup = lookup !== undefined;
    this.logsCall = 'logs' in definition && definition.logs === 'call';
    const schema = lookup === undefined ? args : args.safeExtend(lookup.found.shape);
    this.check = new ArgumentCheck(operation, schema, definition.renamedArgs);
    this.#heldTables = heldTables;
    this.callCheck = new ArgumentCheck(operation, args, definition.renamedArgs);
  }

  /** Returns why the schema rejects a call, or null. */
  objectionTo(update: QueuedUpdate): string | null {
    const error = this.#errorOf(update);
    // A schema may throw only in a page, as `crypto.randomUUID` does on plain HTTP.
    return error !== null && error.cause === undefined ? error.message : null;
  }

  /** Returns an update without the filled values that this schema rejects. Another build has filled those in. */
  asKnown(update: StoredUpdate): StoredUpdate {
    const { filled = [] } = update;
    const issues = filled.length === 0 ? [] : (this.#errorOf(update)?.issues ?? []);
    const rejected = filled.filter((path) =>
      issues.some((issue) => path.every((step, at) => issue.path[at] === step)),
    );
    if (rejected.length === 0) return update;
    // The schema reports only some of its issues at once.
    const args = withoutPaths(update.args, rejected);
    return this.asKnown({
      ...update,
      args,
      filled: filled.filter((path) => !rejected.includes(path)),
    });
  }

  /** Throws HearsayError INVALID if `creates` throws or returns a wrong list. The cluster reports invalid arguments. */
  partsCreatedBy(update: QueuedUpdate, user: string, scopes: ReadonlyMap<string, Scope>): Part[] {
    const args = orElse(() => this.#parse(update), null);
    try {
      return args ? partsIn(this.definition.creates?.(args, { id: update.id, user }), scopes) : [];
    } catch (cause) {
      const message = `\`creates\` of the update ${this.operation} is wrong: ${thrownText(cause)}`;
      throw new HearsayError('INVALID', message, { cause });
    }
  }

  #errorOf(update: QueuedUpdate): HearsayError | null {
    try {
      this.#parse(update);
      return null;
    } catch (error) {
      if (!(error instanceof HearsayError)) throw error;
      return error;
    }
  }

  #parse({ id, args, timeMs }: QueuedUpdate): Arguments {
    return atTime(timeMs, id, () => this.callCheck.parse(copyArguments(withoutMark(args))));
  }

  /** Returns the writes to the tables that a scope lists. */
  heldIn({ writes }: Recording): Prediction {
    return writes.filter(({ table }) => this.#heldTables.includes(table));
  }
}
