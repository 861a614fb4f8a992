/** The components of a front end, its settings at the start, and the figures it gives. */

import type { Name } from '../../base/ids.js';
import type { Random } from '../../base/random.js';
import type { Discovery } from '../../ports/discovery.js';
import type { EventSink } from '../../ports/event-sink.js';
import type { Scheduler } from '../../ports/scheduler.js';
import type {
  Connection,
  HttpAnswer,
  HttpService,
  KeepConnected,
  Transport,
} from '../../ports/transport.js';
import type { Visitor } from '../../ports/visitor.js';
import type { Outside } from '../../service/contract.js';
import type { Service } from '../../service/define.js';
import type { MemberAddress } from '../../wire/messages.js';
import type { FrontendFlags } from '../flags.js';
import type { OperationMeter } from '../metrics/operation-meter.js';
import type { ControlParts } from './operator-requests.js';

export interface FrontendComponents {
  readonly scheduler: Scheduler;
  readonly random: Random;
  readonly transport: Transport;
  readonly keepConnected: KeepConnected;
  /** Where replicas are looked for, unless all members are given. */
  readonly discovery?: Discovery;
  readonly service: Service;
  /** The world outside the cluster, for the service's lookups. */
  readonly outside: Outside;
  readonly sink: EventSink;
  /** Who is at the other end, where the transport has asked; null: nobody wants to know. */
  readonly visitorAt?: (connection: Connection) => Visitor | null;
  /** Counts requests and answers; left out where nobody asks for metrics. */
  readonly meter?: OperationMeter;
}

export interface FrontendInit extends Partial<FrontendFlags> {
  readonly name: Name;
  /** All members, fixed for ever; or empty: then replicas tell who the members are. */
  readonly members: readonly MemberAddress[];
  readonly listen: string;
  /** Before the address that others are told, where they cannot know it. @default '' */
  readonly scheme?: string;
  readonly pid: number;
  readonly trace: boolean;
  /** The user to whom the administrator's operations are left. */
  readonly administrator: string;
  readonly onHttp?: (path: string) => Promise<HttpAnswer | null>;
  readonly httpService?: HttpService;
  /** Asks the launcher of a local cluster to break or mend a replica; left out where there is none. */
  readonly control?: ControlParts;
}

export interface FrontendFigures {
  readonly pendingRequests: number;
  /** For a later stamp (rule A8). */
  readonly updatesSentBack: number;
  readonly connections: number;
  readonly reachableReplicas: number;
  readonly members: readonly { readonly name: Name; readonly isConnected: boolean }[];
  readonly framesSent: number;
  readonly messagesSent: number;
  readonly bytesToClients: number;
  readonly bytesToReplicas: number;
}
