/** Judges a tab's updates by the page's own service (rule A47). */

import { HearsayError } from '../../base/errors.js';
import type { OperationDescription } from '../../base/operation-description.js';
import type { QueuedUpdate } from '../../offline/api.js';
import type { TabContext } from '../../offline/context.js';
import { asSent, isInRun } from '../../offline/log/done.js';
import type { UpdateJudge } from '../../offline/sending/update-judge.js';
import { withoutMark } from '../../wire/random-mark.js';
import type { LocalService } from '../local-service.js';
import { type HeldRows, NewRows } from './new-rows.js';

const namesOf = (operation: string, args: readonly string[]): string[] => [
  operation,
  ...args.map((name) => `${operation} ${name}`),
];

const namesUsed = ({ operation, args }: QueuedUpdate): string[] =>
  namesOf(operation, Object.keys(withoutMark(args)));

const namesDescribed = (operation: OperationDescription): string[] =>
  namesOf(
    operation.name,
    operation.arguments.map(({ name }) => name),
  );

export class PageJudge implements UpdateJudge {
  readonly #service: LocalService;
  readonly #context: TabContext;
  readonly #rows: NewRows;
  readonly #held: HeldRows;
  /** The operations and arguments that any front end has described to this tab. */
  readonly #described = new Set<string>();
  #connection = 0;
  #invalid = { changes: 0, error: null as HearsayError | null };

  constructor(service: LocalService, context: TabContext, held: HeldRows) {
    this.#service = service;
    this.#context = context;
    this.#held = held;
    this.#rows = new NewRows(service, context.options.user, held);
  }

  readonly rowsOf: UpdateJudge['rowsOf'] = (pending) => this.#rows.rowsOf(pending);

  readonly hasKnownRows: UpdateJudge['hasKnownRows'] = ({ update }) =>
    this.#service.predict(update, this.#context.options.user).writes.length > 0;

  readonly creates: UpdateJudge['creates'] = (...given) => this.#rows.creates(...given);

  readonly judge: UpdateJudge['judge'] = (edit, body, earlier) => {
    const { state } = this.#context.journal;
    const known = [...this.#rows.forgottenCreators(state).map(asSent), ...earlier];
    return this.#rows.judge(edit, body, known, (id) => {
      if (state.doneRuns.some((run) => isInRun(run, id))) return 'forgotten';
      const open = [...state.failed, ...state.pending.map(({ update }) => update)];
      return open.some((update) => update.id === id) ? 'open' : 'gone';
    });
  };

  readonly renewRowsOf: UpdateJudge['renewRowsOf'] = (edit) => {
    const { done, doneRuns, pending } = this.#context.journal.state;
    const rows = this.#rows.orphanedRowsOf(
      edit,
      (id) =>
        [...done, ...pending].some(({ update }) => update.id === id) ||
        doneRuns.some((run) => isInRun(run, id)),
    );
    return rows.length === 0 ? null : this.#held.renew(rows);
  };

  readonly keysNeededBy: UpdateJudge['keysNeededBy'] = (call) => {
    const { state, drafts } = this.#context.journal;
    const id = `${state.session}:${state.n + drafts.length + 1}`;
    return this.#rows.keysNeededBy({ ...call, id }, state, drafts);
  };

  /** Follows the store's queue and connection. */
  advance(): void {
    const { state } = this.#context.journal;
    // A page that only reads need not run the done updates.
    if (state.pending.length > 0) this.#rows.follow(state);
    const { frontend, connections } = this.#context.link;
    if (frontend === null || connections === this.#connection) return;
    this.#connection = connections;
    for (const name of frontend.operations.flatMap(namesDescribed)) this.#described.add(name);
  }

  isAhead(update: QueuedUpdate): boolean {
    const { link, options, journal } = this.#context;
    if (link.frontend === null || this.#service.objectionTo(update, options.user) !== null)
      return false;
    const { cluster, operations } = link.frontend;
    const [, version] = cluster.serviceVersion;
    if (version !== this.#service.version) return version < this.#service.version;
    const known = operations.flatMap(namesDescribed);
    const unknown = namesUsed(update).filter((name) => !known.includes(name));
    // Within one version, only the past shows that the cluster has dropped a name, and will not gain it.
    const wasKnown = (name: string): boolean =>
      this.#described.has(name) ||
      journal.state.done.some((done) => namesUsed(done.update).includes(name));
    return unknown.length > 0 && !unknown.some(wasKnown);
  }

  /** Reports the oldest pending update that the page's service rejects. It stays queued, because only the cluster can refuse it. */
  get error(): HearsayError | null {
    const { changes, pending } = this.#context.journal.state;
    if (changes === this.#invalid.changes) return this.#invalid.error;
    const { user } = this.#context.options;
    const invalid = pending.find(({ update }) => this.#service.objectionTo(update, user))?.update;
    const message =
      invalid &&
      `the pending update ${invalid.operation} (${invalid.id}) is invalid: ${this.#service.objectionTo(invalid, user)}; withdraw it, and enter it again`;
    const { error } = this.#invalid;
    const current =
      message === error?.message
        ? error
        : message === undefined
          ? null
          : new HearsayError('INVALID', message);
    this.#invalid = { changes, error: current };
    return current;
  }
}
