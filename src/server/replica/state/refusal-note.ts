/** Lets the primary put the rule for dropped refusals in force, in data that an earlier release has founded (rule A19). */

import type { Random } from '../../../base/random.js';
import { HEEDED_REFUSALS_VERSION } from '../../../compat/release.js';
import { isRecordedBy } from '../../../engine/execution/index.js';
import { keyOf, type UpdateBody } from '../../../log/record.js';
import { trustedTime } from '../../../replica/questions.js';
import { HEED_REFUSALS } from '../../../wire/heeded-refusals.js';
import type { ReplicaContext } from '../components.js';
import type { DriverPart } from '../parts.js';
import { memberBodyOf, submitAsMember } from './member-updates.js';

/** Each connected replica executes the entry and saves a snapshot before any call has such a write time. */
const LEAD_MS = 60_000;

interface RefusalNoteInit {
  readonly random: Random;
  /** Returns false if the request must be repeated. */
  readonly requestSnapshot: () => boolean;
}

export class RefusalNote implements DriverPart {
  readonly #context: ReplicaContext;
  readonly #init: RefusalNoteInit;
  #isDone: boolean;
  #submitted: UpdateBody | null = null;

  constructor(context: ReplicaContext, init: RefusalNoteInit) {
    const { service } = context.service.engine;
    const hasLoggedCalls = service.operations.some(
      ({ kind, name }) => kind === 'update' && !isRecordedBy(service, name),
    );
    this.#context = context;
    this.#init = init;
    this.#isDone = !hasLoggedCalls || context.service.heedsRefusals;
  }

  eachSecond(): void {
    const { state, service } = this.#context;
    if (this.#isDone || !service.engine.supervisor.isReady) return;
    // A restart replays calls before it executes forced entries, so only a snapshot has the note in time.
    if (service.heedsRefusals) this.#isDone = this.#init.requestSnapshot();
    else if (state.forced.role === 'primary') this.#submit();
  }

  #submit(): void {
    const { state, loop } = this.#context;
    if (state.membership.configuration.version < HEEDED_REFUSALS_VERSION) return;
    if (this.#submitted !== null && state.forced.pending.has(keyOf(this.#submitted))) return;
    const fromMs = trustedTime(state, loop.nowMs()) + LEAD_MS;
    this.#submitted = memberBodyOf(this.#context, this.#init.random, HEED_REFUSALS, { fromMs });
    submitAsMember(this.#context, this.#submitted);
  }
}
