/** Takes requests from the HTTP API and the runner of jobs, in the front end's own process. Each request is a caller of its own. */

import { HearsayError } from '../../base/errors.js';
import type { RequestSignal } from '../../base/request-signal.js';
import { clusterClockMs } from '../../frontend/updates/stamps.js';
import type { FrontendState } from '../../frontend/state.js';
import type { Scheduler } from '../../platform/ports/scheduler.js';
import type { LinkId } from '../../platform/runtime/links.js';
import type { BatchReply } from '../../platform/runtime/batch-questions.js';
import type { ClusterTime } from '../../platform/runtime/update-issuer.js';
import type { LiveQueries } from './live/live-queries.js';
import { type ClientAnswer, type ClientRequest, refusalOf, type Sender } from './admission.js';
import type { Callers } from './callers.js';
import type { ChangeRelay, BatchRequest } from './change-relay.js';
import type { FrontendRollout } from './rollout.js';

export interface LocalClientsInit {
  readonly scheduler: Scheduler;
  readonly state: FrontendState;
  readonly callers: Pick<Callers, 'add'>;
  readonly live: LiveQueries;
  readonly changes: Pick<ChangeRelay, 'batchFor'>;
  /** The cluster that is served, as it is known now. */
  readonly clusterId: () => string;
  readonly explain: FrontendRollout['explain'];
  readonly begin: (link: LinkId, request: ClientRequest, sender: Sender) => void;
  /** Called when a request is aborted. */
  readonly giveUp: (link: LinkId) => void;
}

export class LocalClients {
  readonly #init: LocalClientsInit;
  #isClosed = false;

  constructor(init: LocalClientsInit) {
    this.#init = init;
  }

  get clusterId(): string {
    return this.#init.clusterId();
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** Returns the error to report for a request, which may be that this front end is older than its replicas. */
  explain(...failed: Parameters<FrontendRollout['explain']>): HearsayError {
    return this.#init.explain(...failed);
  }

  get stamps(): ClusterTime {
    const { scheduler, state } = this.#init;
    const clockMs = clusterClockMs(state, scheduler.monotonicMs()) ?? scheduler.wallMs();
    return { latest: state.latest, clockMs };
  }

  /** Calls back when the answer of a watch has changed, until the result is called. */
  follow(onChange: () => void, watchId: number): () => void {
    return this.#init.live.followLocally(onChange, watchId);
  }

  /** Resolves with the answer, which may be `failed`. An aborted request never resolves. */
  ask(
    request: ClientRequest,
    signal: RequestSignal,
    { visitor = null, isCrossOrigin = false }: Partial<Sender> = {},
  ): Promise<ClientAnswer> {
    return new Promise((resolve) => {
      if (this.#isClosed) return resolve(stopping(request.requestId));
      const giveUp = (): void => this.#init.giveUp(id);
      const answer = (message: ClientAnswer): void => {
        signal.removeEventListener('abort', giveUp);
        resolve(message);
      };
      const onStop = (): void => answer(stopping(request.requestId));
      const id = this.#init.callers.add({ kind: 'http', answer, onStop });
      signal.addEventListener('abort', giveUp);
      this.#init.begin(id, request, { visitor, isCrossOrigin });
    });
  }

  /** Returns a batch of the change feed. Rejects with HearsayError. */
  batchFor(request: BatchRequest): Promise<BatchReply> {
    return this.#init.changes.batchFor(request);
  }

  /** Refuses all later requests. */
  close(): void {
    this.#isClosed = true;
  }
}

const stopping = (requestId: number): ClientAnswer => ({
  ...refusalOf(requestId, new HearsayError('UNAVAILABLE', 'this front end is stopping')),
  definite: false,
});
