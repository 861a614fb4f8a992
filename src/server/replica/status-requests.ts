/** Answers an operator's requests for this replica's status, failed updates, errors and inspection. */

import type { LinkId } from '../../platform/runtime/links.js';
import type { RecentFaults } from '../../platform/runtime/recent-faults.js';
import { inspect } from '../../replica/inspection.js';
import type { Message } from '../../wire/messages.js';
import type { ReplicaContext } from './components.js';
import type { StatusKeeper } from './health.js';
import type { DriverPart } from './parts.js';
import { StateHasher } from './state/hasher.js';

const KINDS = [
  'status-request',
  'set-status',
  'get-failed-updates',
  'inspect',
  'get-faults',
] as const;

type Report = Extract<Message, { kind: 'status-report' }>['report'];

interface StatusRequestsInit {
  readonly status: Pick<StatusKeeper, 'set'>;
  readonly faults: RecentFaults;
  readonly report: (withHash: boolean) => Report;
}

export class StatusRequests implements DriverPart {
  readonly kinds = KINDS;
  readonly #context: ReplicaContext;
  readonly #init: StatusRequestsInit;
  readonly #hasher: StateHasher;

  constructor(context: ReplicaContext, init: StatusRequestsInit) {
    this.#context = context;
    this.#init = init;
    this.#hasher = new StateHasher(context.scheduler, context.service);
  }

  onMessage(link: LinkId, request: Extract<Message, { kind: (typeof KINDS)[number] }>): void {
    const { links, service, state } = this.#context;
    const { status, report } = this.#init;
    const answer = (content: Report): void =>
      links.send(link, { kind: 'status-report', requestId: request.requestId, report: content });
    if (request.kind === 'get-failed-updates') return answer(service.failed.page(request.after));
    if (request.kind === 'inspect') return answer(inspect(state));
    if (request.kind === 'get-faults') return answer(this.#init.faults.list());
    if (request.kind === 'set-status') status.set(request.value);
    else if (request.hash) return this.#hasher.ask(() => answer(report(true)));
    answer(report(false));
  }
}
