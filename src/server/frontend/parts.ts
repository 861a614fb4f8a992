/** What a front end is given, and the parts that serve its requests beside the core. */

import type { Claims } from '../../base/claims.js';
import type { Name } from '../../base/ids.js';
import { LIMITS } from '../../base/limits.js';
import type { Random } from '../../base/random.js';
import type { FrontendEffect, FrontendEvent } from '../../frontend/events.js';
import type { FrontendState } from '../../frontend/state.js';
import type { Discovery } from '../../platform/ports/discovery.js';
import type { ControlProcess, InspectProcess } from '../../platform/ports/disturbance.js';
import type { EventSink } from '../../platform/ports/event-sink.js';
import type { Scheduler } from '../../platform/ports/scheduler.js';
import type { Seals } from '../../platform/ports/seals.js';
import type {
  Connection,
  HttpAnswer,
  HttpService,
  KeepConnected,
  Transport,
  WebPolicy,
} from '../../platform/ports/transport.js';
import type { Visitor } from '../../platform/ports/visitor.js';
import type { Watchdog } from '../../platform/ports/watchdog.js';
import type { CoreLoop } from '../../platform/runtime/core-loop.js';
import type { LinkId, Links } from '../../platform/runtime/links.js';
import type { ProblemLog } from '../../platform/runtime/problem-log.js';
import type { Outside } from '../../engine/contract/contract.js';
import type { Service } from '../../engine/service/define.js';
import type { JobCode } from '../../engine/service/index.js';
import type { MemberAddress } from '../../wire/messages.js';
import type { ClientClocks } from '../shared/client-clocks.js';
import type { Address, FrontendFlags } from '../flags.js';
import type { OperationMeter } from './metrics.js';
import { EventLog } from '../shared/event-log.js';
import { ChangeRelay } from './change-relay.js';
import { ClientAccess } from './client-access.js';
import { Callers } from './callers.js';
import type { AccessWarnings } from './access-warnings.js';
import { RequestClaims } from './claims.js';
import { Crowd } from './crowd.js';
import type { FrontendCluster } from './cluster/cluster.js';
import { FoundValues } from './found-values.js';
import { Guests } from './guests.js';
import { LookupGuard } from './lookup-guard.js';
import { FrontendLookups, type FrontendLookupsInit } from './lookups.js';
import { Differences } from './live/differences.js';
import { LiveQueries } from './live/live-queries.js';
import { Moves } from './live/moves.js';
import { OperatorRequests } from './operators.js';
import type { FrontendRollout } from './rollout.js';
import { type ClientAnswer, refusalOf, RequestCheck } from './admission.js';
import { CodeLimits, withLimitedSchemas } from './code-limits.js';
import { UpdateIntake } from './update-intake.js';
import type { FilesPart } from './files-part.js';

export interface FrontendComponents {
  readonly scheduler: Scheduler;
  readonly random: Random;
  readonly transport: Transport;
  readonly keepConnected: KeepConnected;
  /** Finds replicas. */
  readonly discovery: Discovery;
  readonly service: Service;
  /** The world outside the cluster, for the service's lookups. */
  readonly outside: Outside;
  /** With these, front ends vouch for lookups to each other (rule A50). */
  readonly seals?: Seals;
  readonly sink: EventSink;
  /** Returns the authenticated user of a connection; null without tokens. */
  readonly visitorAt?: (connection: Connection) => Visitor | null;
  /** Absent if the front end checks tokens. */
  readonly accessWarnings?: AccessWarnings;
  /** Absent if the service has no file column. */
  readonly files?: (() => FilesPart) | undefined;
  /** The functions of the jobs that this front end runs. @default it runs only scheduled updates */
  readonly jobCode?: JobCode | undefined;
  /** Absent if metrics are off. */
  readonly meter?: OperationMeter;
  /** Limits the service's code. Absent if the front end runs none. */
  readonly watchdog?: Watchdog | undefined;
}

export interface FrontendInit extends Partial<FrontendFlags> {
  readonly name: Name;
  /** The addresses in `--members`, or empty. */
  readonly members: readonly MemberAddress[];
  /** The replica that shares this process. */
  readonly ownReplica?: Address;
  /** Shared with that replica. */
  readonly clientClocks?: ClientClocks | undefined;
  /** That replica is a branch (rule K4). @default false */
  readonly branch?: boolean;
  readonly listen: string;
  /** The prefix of the advertised address, such as `wss://`. @default '' */
  readonly scheme?: string;
  readonly pid: number;
  readonly trace: boolean;
  /** The user who may run the administrator's operations. */
  readonly administrator: string;
  /** Without tokens: the claims of each user. */
  readonly userClaims?: ReadonlyMap<string, Claims> | undefined;
  readonly onHttp?: (path: string) => Promise<HttpAnswer | null>;
  readonly httpService?: HttpService;
  readonly web?: WebPolicy;
  /** Absent unless a launcher started this front end. */
  readonly control?: ControlProcess;
  readonly inspect?: InspectProcess;
}

interface FrontendCore {
  readonly state: FrontendState;
  readonly loop: CoreLoop<FrontendEvent, FrontendEffect>;
  readonly links: Links;
  readonly cluster: FrontendCluster;
  readonly rollout: FrontendRollout;
  readonly problems: ProblemLog;
}

export type FrontendParts = ReturnType<typeof partsOf>;

export function partsOf(components: FrontendComponents, init: FrontendInit, core: FrontendCore) {
  const { service, meter, files } = components;
  const { loop, links, rollout } = core;
  const callers = new Callers(links);
  const differences = new Differences();
  const guests = new Guests({
    operations: service.operations,
    rate: init.guestRate ?? LIMITS.guestRate,
    openRequests: core.state.pendingByClient,
  });
  const forget = (client: LinkId): void => {
    callers.delete(client);
    guests.forget(client);
    meter?.forget(client);
    files?.().updates.onClientGone(client);
  };
  const send = (client: LinkId, message: ClientAnswer): void => {
    meter?.end(client, message, loop.nowMs());
    const caller = callers.get(client);
    if (caller?.kind !== 'socket') forget(client);
    caller?.answer(differences.shorten(client, message));
  };
  /** Ends a request of a client. */
  const answer: typeof send =
    files === undefined
      ? send
      : (client, message) => files().updates.onAnswer(client, message, () => send(client, message));
  const run: FrontendLookupsInit['run'] = (client, request) => {
    const error = guests.whyNotRun(client);
    if (error !== null) return answer(client, refusalOf(request.requestId, error));
    loop.handle({ kind: 'client-query', client, request, nowMs: loop.nowMs() });
  };
  /** Ends a query whose caller needs no answer. */
  const abort = (client: LinkId, requestId: number): void => {
    if (callers.get(client)?.kind === 'socket') meter?.abort(client, requestId);
    else forget(client);
    loop.flushSoon();
    loop.handle({ kind: 'query-aborted', client, requestId, nowMs: loop.nowMs() });
  };
  const explain = rollout.explain.bind(rollout);
  const context = { ...components, ...core, init, callers, forget, answer, run, abort, explain };
  const limits = new CodeLimits(service, components.watchdog, components.scheduler);
  const limitedService = withLimitedSchemas(service, limits);
  const moves = new Moves(components.scheduler);
  const { zone = null, control = null, inspect = null } = init;
  const versionsOf = rollout.versionsOf.bind(rollout);
  const found = new FoundValues(components.scheduler, components.seals);
  const lookups = new FrontendLookups({ ...context, service: limitedService, send: answer, found });
  return {
    ...context,
    moves,
    differences,
    guests,
    limitedService,
    updates: new UpdateIntake({ ...context, limits }),
    requests: new RequestCheck(service, init.administrator),
    claims: new RequestClaims(service, init.userClaims),
    clients: new ClientAccess(init.clientRate),
    crowd: new Crowd(links),
    eventLog: new EventLog({ ...context, host: init.name }),
    lookups,
    lookupGuard: new LookupGuard({ ...context, found, lookups }),
    live: new LiveQueries({ ...context, differences, moves, guests }),
    changes: new ChangeRelay(context),
    operators: new OperatorRequests({
      ...context,
      versionsOf,
      zone,
      control,
      inspect,
    }),
  };
}
