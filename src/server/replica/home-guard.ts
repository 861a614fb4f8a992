/** Keeps each home with one decider, through releases, retirements and refills (rules Q2, Q3). */

import { HearsayError } from '../../base/errors.js';
import { isName, nameOf } from '../../base/ids.js';
import { IMPORT, type ImportArguments } from '../../base/import-update.js';
import { isSlipOf, listed, show } from '../../base/text/phrases.js';
import type { Tried } from '../../engine/execution/index.js';
import type { DeclaredHomes } from '../../engine/recorded/index.js';
import { branchesIn } from '../../log/membership.js';
import { keyOf, type UpdateBody } from '../../log/record.js';
import { awaitedForHomes, isRefilling } from '../../log/refill.js';
import { formOfRequest } from '../../log/update-form.js';
import type { Objection } from '../../replica/interface/events.js';
import {
  isHomeOfBranch,
  knownOrderingOf,
  notYet,
  objectionToHome,
} from '../../replica/questions.js';
import type { QueryCall } from '../../wire/messages.js';
import { ADD_HOMES, isEmpty, isWithin } from '../../wire/homes.js';
import type { ReplicaComponents, ReplicaContext } from './components.js';
import type { DriverPart } from './parts.js';
import type { PeerVersions } from './peer-versions.js';
import { memberBodyOf, submitAsMember } from './state/member-updates.js';

export const lostHome = (what: string): string =>
  `${what} has a home in this cluster, and this build gives it none: restore its \`home\`, or use a new name`;

export class HomeGuard implements DriverPart {
  readonly #context: ReplicaContext;
  readonly #components: Pick<ReplicaComponents, 'random'>;
  readonly #peers: PeerVersions;
  readonly #homes: DeclaredHomes;
  #submitted: UpdateBody | null = null;

  constructor(
    context: ReplicaContext,
    components: Pick<ReplicaComponents, 'random'>,
    peers: PeerVersions,
  ) {
    this.#context = context;
    this.#components = components;
    this.#peers = peers;
    this.#homes = context.service.engine.service.recording.homes;
  }

  /** The primary puts the homes of its build in force, once every member has them. */
  eachSecond(): void {
    const { state, service } = this.#context;
    const { declared } = this.#homes;
    if (state.forced.role !== 'primary' || isEmpty(declared)) return;
    if (!service.engine.supervisor.isReady || isWithin(declared, service.homesInForce)) return;
    if (!this.#peers.members.every(({ signature }) => isWithin(declared, signature.homes))) return;
    if (this.#submitted !== null && state.forced.pending.has(keyOf(this.#submitted))) return;
    this.#submitted = memberBodyOf(this.#context, this.#components.random, ADD_HOMES, declared);
    submitAsMember(this.#context, this.#submitted);
  }

  /** Returns the home that the core must heed. Until its home is in force, a new update is an ordinary forced update. */
  homeOf(body: UpdateBody): string | undefined {
    const { state, service } = this.#context;
    const home = this.#homes.homeOf(body.operation, body.args);
    if (home === undefined || service.homesInForce.updates.includes(body.operation)) return home;
    return knownOrderingOf(state, body) === 'causal' ? home : undefined;
  }

  /** Returns the error for a retry that a build without the home has sent as a causal update. An acknowledgement would hide a refusal. */
  errorOfCausal(body: UpdateBody): HearsayError | null {
    const { state, service } = this.#context;
    if (!service.homesInForce.updates.includes(body.operation)) return null;
    if (knownOrderingOf(state, body) !== 'causal' || !service.settle()) return null;
    if (service.keptDecisionOf(body) === null) return null;
    return new HearsayError(
      'EXPIRED',
      `a branch has decided this update, and only a front end whose ${body.operation} has a \`home\` can return the result`,
    );
  }

  /** Returns why this replica must not log a decision. */
  objectionTo(body: UpdateBody, tried: Tried): Objection | undefined {
    const { state, service } = this.#context;
    const inForce = service.homesInForce;
    if (state.self.branch !== undefined)
      return isEmpty(inForce) ? undefined : this.#objectionAtBranch(tried);
    const planned = body.operation === IMPORT.name && (body.args as ImportArguments).homes;
    if (!planned) return this.#objectionToWrites(body, tried);
    // An import asks about its homes before it writes any row (rule N21).
    const { table, names, confirmed } = planned;
    const homeRows = new Map([[table, new Set(names)]]);
    return (
      this.#objectionToWrites(body, { ...tried, homeRows }) ??
      names
        .values()
        .filter((name) => !confirmed.includes(name))
        .map((name) => this.#objectionToSlip(name))
        .find((objection) => objection !== undefined)
    );
  }

  #objectionToWrites(body: UpdateBody, tried: Tried): Objection | undefined {
    const inForce = this.#context.service.homesInForce;
    return (
      (isEmpty(inForce) ? undefined : this.#objectionAtPrimary(body, tried)) ??
      this.#objectionInRefill(body, tried)
    );
  }

  /** Whether another site decides this update, or this site has yet to get its home's rows. A check would then judge old rows (rule Q3). */
  leavesCheckToTrial(call: QueryCall): boolean {
    const { state, service } = this.#context;
    if (call.precondition === null || call.caller?.isBeforeLookup === true) return false;
    const form = formOfRequest(call);
    if (form.kind !== 'trial' && form.kind !== 'unparsed') return false;
    const home = this.#homes.homeOf(
      call.operation,
      (form.kind === 'trial' && form.args) || call.args,
    );
    if (home === undefined || !service.homesInForce.updates.includes(call.operation)) return false;
    if (state.self.branch !== undefined) return objectionToHome(state, home) !== undefined;
    return (
      awaitedForHomes(state.membership).length > 0 || this.#objectionAtOffice(home) !== undefined
    );
  }

  /** The branches bring back what the office has decided after its backup (rule L6). */
  #objectionInRefill(body: UpdateBody, { home, homeRows }: Tried): Objection | undefined {
    const { membership } = this.#context.state;
    if ((home ?? homeRows) === undefined || !isRefilling(membership)) return undefined;
    const awaited = awaitedForHomes(membership).map(nameOf);
    if (awaited.length > 0)
      return notYet(
        `the office was restored, and ${listed(awaited)} may have later updates of ${home === undefined ? 'these homes' : `the home ${show(home)}`}, so its numbers could repeat; wait for the refill, or give up each absent name with "hearsay retire NAME --force"`,
      );
    // A new primary may lack those records.
    return home === undefined || body.trial?.isAfterRead === true
      ? undefined
      : {
          code: 'UNAVAILABLE',
          message: 'the primary may lack refilled updates',
          cause: 'missing-row',
        };
  }

  #objectionAtPrimary(body: UpdateBody, tried: Tried): Objection | undefined {
    const { state, service } = this.#context;
    const inForce = service.homesInForce;
    const lost = this.#homes.lostOf(inForce);
    if (lost !== null) return notYet(`at ${state.self.name}, ${lostHome(lost)}`);
    const { home, homeRows = [] } = tried;
    if (home !== undefined && inForce.updates.includes(body.operation)) {
      if (knownOrderingOf(state, body) === 'causal')
        return notYet(`the branch ${home} has just sent its own decision`);
      return this.#objectionAtOffice(home) ?? this.#objectionToSlip(home);
    }
    const written = [...homeRows].filter(([table]) => inForce.tables.includes(table));
    // An update that writes nothing, or refuses, may still rest on an old copy of its home's rows.
    const read = home !== undefined && inForce.tables.length > 0 ? [home] : [];
    for (const name of new Set([...read, ...written.flatMap(([, names]) => [...names])])) {
      if (isHomeOfBranch(state.membership, name)) return this.#objectionToRows(body, name);
      const objection = this.#objectionAtOffice(name);
      if (objection !== undefined) return objection;
    }
    return undefined;
  }

  #objectionToRows({ operation }: UpdateBody, branch: string): Objection {
    return operation === IMPORT.name
      ? {
          code: 'INVALID',
          message: `only the branch ${branch} may write the rows of its home; import them before the branch joins, or let an update of that home write them`,
        }
      : notYet(
          `only the branch ${branch} decides on its rows, and ${operation} runs there once all members have this release`,
        );
  }

  #objectionAtOffice(home: string): Objection | undefined {
    const { state, service } = this.#context;
    const { membership, activation } = state;
    const objection = objectionToHome(state, home);
    if (objection !== undefined) return objection;
    // The next configuration awaits a branch that fell silent during its retirement (rule D10).
    if (activation.unheard !== null && nameOf(activation.unheard) === home)
      return notYet(`the branch ${home} fell silent during its retirement`);
    const isMember = membership.configuration.members.some(({ name }) => name === home);
    if (!isRefilling(membership) || !isName(home) || isMember) return undefined;
    if (service.hasHomeRows(home) && !service.hasBranchDecided(home)) return undefined;
    return notYet(
      `a branch named ${home} may have joined after the backup; wait for it, or end the refill with "hearsay retire other-branches --force"`,
    );
  }

  /** The office runs any name, so only a new name that is very like a branch's counts as misspelt. */
  #objectionToSlip(home: string): Objection | undefined {
    const { state, service } = this.#context;
    const { configuration } = state.membership;
    if (configuration.branches === undefined || service.hasHomeRows(home)) return undefined;
    const meant = branchesIn(configuration).find(({ name }) => isSlipOf(home, name))?.name;
    if (meant === undefined) return undefined;
    return {
      code: 'INVALID',
      message: `no branch is named ${show(home)}; did you mean ${meant}? If the office is to run this home, import a row of it with --new-homes`,
    };
  }

  #objectionAtBranch({ home, homeRows = new Map() }: Tried): Objection | undefined {
    const { state, service } = this.#context;
    // This build's own parse may name another home than the front end's (rule N16).
    if (home !== undefined && home !== state.self.name) return objectionToHome(state, home);
    for (const table of homeRows.keys()) {
      if (service.homesInForce.tables.includes(table)) continue;
      // The office cannot have written a table that no member has.
      const others = this.#peers.members.slice(1);
      if (others.some(({ signature }) => signature.layout?.tables[table] !== undefined))
        return notYet(`the home of the table ${table} counts once all members have this release`);
    }
    return undefined;
  }
}
