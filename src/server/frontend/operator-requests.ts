/**
 * Requests of an operator, which a front end passes on: a status, a change of the members, a recovery,
 * and, where a launcher started the cluster, to stop a replica and start it again.
 */

import { HearsayError } from '../../base/errors.js';
import { compareNames } from '../../base/ids.js';
import { primaryOf } from '../../frontend/on-forced.js';
import type { FrontendState } from '../../frontend/state.js';
import type { Rebuild } from '../../wire/membership-messages.js';
import type { GetFailedUpdates } from '../../wire/failed-updates.js';
import type {
  ChangeMembers,
  Control,
  ControlAction,
  GetBackup,
  Message,
  Recover,
  SetStatus,
} from '../../wire/messages.js';
import type { ClientAccess } from './client-access.js';
import type { ClusterReports } from './cluster-reports.js';
import type { LinkId } from '../../runtime/links.js';
import { refusalOf } from './request-check.js';

/** Asks the launcher to do something to a replica; answers who is held. */
export type ControlParts = (name: string, action: ControlAction) => Promise<unknown>;

export interface OperatorRequestsInit {
  readonly state: FrontendState;
  readonly nowMs: () => number;
  readonly reports: ClusterReports;
  readonly send: (link: LinkId, message: Message) => void;
  readonly access: Pick<ClientAccess, 'objectionTo'>;
  /** Null: no launcher started this front end. */
  readonly control: ControlParts | null;
}

const WORDS = {
  'set-status': 'setting a status',
  'change-members': 'changing the members',
  recover: 'a recovery',
  rebuild: 'rebuilding a replica',
  'get-backup': 'a backup',
  'get-failed-updates': 'listing failed updates',
  control: 'stopping and starting parts',
} as const;

export class OperatorRequests {
  readonly #init: OperatorRequestsInit;

  constructor(init: OperatorRequestsInit) {
    this.#init = init;
  }

  take(
    link: LinkId,
    request: SetStatus | ChangeMembers | Recover | Rebuild | GetBackup | GetFailedUpdates | Control,
  ): void {
    const { access, send } = this.#init;
    const objection = access.objectionTo(link, WORDS[request.kind]);
    if (objection !== null) return send(link, refusalOf(request.requestId, objection));
    switch (request.kind) {
      case 'set-status':
      case 'get-backup':
      case 'get-failed-updates':
      case 'rebuild':
        return this.#toReplica(link, request);
      case 'change-members':
        return this.#changeMembers(link, request);
      case 'recover':
        return this.#recover(link, request);
      case 'control':
        return void this.#control(link, request);
    }
  }

  #toReplica(link: LinkId, request: SetStatus | GetBackup | GetFailedUpdates | Rebuild): void {
    const { requestId, name } = request;
    const { state, reports, send } = this.#init;
    const replica = state.replicas.get(name);
    const target = replica?.link ?? null;
    if (target !== null) return reports.relay(link, target, request);
    const names = [...state.replicas.keys()].toSorted(compareNames).join(', ');
    const [code, message] =
      replica === undefined
        ? (['INVALID', `there is no replica ${name}; there are ${names}`] as const)
        : (['UNAVAILABLE', `${name} cannot be reached`] as const);
    send(link, { kind: 'failed', requestId, code, message, definite: true });
  }

  /** The primary changes the members; without one, nobody can. */
  #changeMembers(link: LinkId, request: ChangeMembers): void {
    const { state, nowMs, reports } = this.#init;
    const target = primaryOf(state, nowMs())?.link ?? null;
    if (target !== null) return reports.relay(link, target, request);
    const message =
      'no primary is known, and only it can change the members: it takes a majority of them that ' +
      'reach each other; see hearsay status';
    this.#fail(link, request.requestId, message);
  }

  /** The first of the survivors that can be reached carries a recovery out; any replica ends one. */
  #recover(link: LinkId, request: Recover): void {
    const { state, reports } = this.#init;
    const others = request.abort ? [...state.replicas.keys()].toSorted(compareNames) : [];
    for (const name of [...request.survivors, ...others]) {
      const target = state.replicas.get(name)?.link ?? null;
      if (target !== null) return reports.relay(link, target, request);
    }
    const who = request.abort ? 'no replica' : `none of ${request.survivors.join(', ')}`;
    this.#fail(link, request.requestId, `${who} can be reached from here`);
  }

  async #control(link: LinkId, { requestId, name, action }: Control): Promise<void> {
    const { control, send } = this.#init;
    try {
      if (control === null) {
        throw new HearsayError(
          'INVALID',
          'only "hearsay up" can stop replicas and start them again, and it did not start this front end',
        );
      }
      send(link, { kind: 'status-report', requestId, report: await control(name, action) });
    } catch (error) {
      if (!(error instanceof HearsayError)) throw error;
      send(link, refusalOf(requestId, error));
    }
  }

  #fail(link: LinkId, requestId: number, message: string): void {
    const failed = { kind: 'failed', requestId, message } as const;
    this.#init.send(link, { ...failed, code: 'UNAVAILABLE', definite: true });
  }
}
