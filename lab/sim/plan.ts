/**
 * What a seed stands for: sizes, workloads, kinds of faults and their rates, all drawn from it (swarm
 * testing: each run leaves most kinds of faults out, so that those it has can go far).
 */

import { type Random, SeededRandom } from '../../src/base/random.js';
import type { MemoryNetworkInit } from '../network/memory-transport.js';
import { FAULT_KINDS, type FaultKind } from './faults.js';
import { BRANCH_FAULTS } from './faults/branches.js';
import { leastReplicas } from './faults/fault.js';
import { crashWithinGroup } from './faults/views.js';
import { drawSites, type Sites } from './sites.js';
import { WORKLOADS } from './workloads/all.js';
import type { ServiceName, Workload } from './workloads/workload.js';

export interface Plan {
  readonly seed: number;
  readonly service: ServiceName;
  /** `kv` is the built-in service, which logs its calls. Otherwise it is a twin that records its writes. */
  readonly hasBuiltInKv: boolean;
  readonly members: 'founded' | 'listed';
  readonly replicas: number;
  /** Further sites, which run `hearsay serve --branch`. */
  readonly branches: number;
  /** Front ends in processes of their own. */
  readonly frontends: number;
  /** Each replica runs as `hearsay serve`, with a further front end. */
  readonly serves: boolean;
  /** Most starts of a replica have `--state disk`. The other starts move the state into memory. */
  readonly hasPages: boolean;
  /** A share of all queries moves to readers. */
  readonly hasReaders: boolean;
  readonly frontendTurnMs: number;
  readonly clients: number;
  readonly workloads: readonly Workload[];
  readonly faults: readonly FaultKind[];
  /** Faults that may be under way at one time. */
  readonly faultsAtOnce: number;
  /** Between two faults, ms at most. */
  readonly calmMs: number;
  /** How long clients play under faults, ms; longer when too little succeeds. */
  readonly loadMs: number;
  /** Between two steps of a client, ms at most. */
  readonly thinkMs: number;
  readonly timeoutMs: number;
  readonly gossipIntervalMs: number;
  /** A run reads all the time. With a short value, replicas are lazy anyway (rule A48), which must be safe too. */
  readonly readForMs: number;
  readonly snapshotEvery: number;
  /** Records that a log keeps for a member that lacks them; null: as in production. */
  readonly logLimit: number | null;
  /** Without a backlog, full logs decline updates and retire a member. */
  readonly keepsBacklog: boolean;
  /** Members keep their logs for each joiner, as they do for a large state. */
  readonly holdsLogs: boolean;
  /** Hot keys and cells get large values, and the logs a small byte limit. */
  readonly hasLargeValues: boolean;
  /** Clients also watch some of their queries. */
  readonly hasWatches: boolean;
  /** Clients of kv also fire updates without awaiting them. */
  readonly hasBursts: boolean;
  /** The replicas keep history, and a consumer follows the change feed. */
  readonly hasConsumer: boolean;
  /** The service has claims and a rule, and some callers of one user differ in their claims. */
  readonly hasTenants: boolean;
  /** A further client edits rows that may be missing. */
  readonly hasTickets: boolean;
  /** With transactions, further clients fill and remove rows that refer to each other. */
  readonly hasFolders: boolean;
  /** With transactions, further clients import rows that others edit, and send forced updates in groups. */
  readonly hasStock: boolean;
  /** Further clients send forced updates that read. */
  readonly hasTransactions: boolean;
  /** With transactions, two devices create scopes, and edit rows that they have only predicted. */
  readonly hasShops: boolean;
  /** Further clients send forced updates with a home. Branches decide those in the seeds that have any. */
  readonly hasHomes: boolean;
  /** Devices with an offline store. If there is one, two clients also send prepared updates. */
  readonly devices: number;
  /** A further device holds the rows of a scope. Only the boards have one. */
  readonly hasRows: boolean;
  /** After the faults, the devices stay offline for so many days. */
  readonly awayDays: number;
  /** At last, the devices meet a cluster that was restored from a backup. */
  readonly hasRestore: boolean;
  readonly network: MemoryNetworkInit;
  /** Null for one site without zones. */
  readonly sites: Sites | null;
  /** The `--min-zones` of the front ends. */
  readonly minZones: 1 | 2;
  /** Kills one replica after the faults, and requires progress of the rest. */
  readonly healsInTwoSteps: boolean;
}

/** The replicas at the start. A large cluster costs three times as much as a small one. */
const SMALL_SIZES = [1, 2, 2, 3, 3, 3, 3, 3];
const LARGE_SIZES = { founded: [4, 4, 4, 5, 5, 5, 6, 7], listed: [4, 4, 5, 5, 5, 6, 7, 8, 9] };
const LARGE_ONE_IN = 6;
/** kv shows most, and costs least. */
const SERVICES = ['movies', 'hungry', 'hungry', 'kv', 'kv', 'kv', 'kv'] as const;
const CLIENTS_MOST = 20;
const FRONTENDS_MOST = 5;

/** What one client alone thinks at most between two steps; with many, each thinks longer. */
const THINK_MS = { small: [40, 25, 60, 10, 40, 60], large: [25, 40, 60] };

export function drawPlan(seed: number): Plan {
  const random = new SeededRandom(seed).child('plan');
  const members = random.chance(2, 3) ? 'founded' : 'listed';
  const size = random.child('large').chance(1, LARGE_ONE_IN) ? 'large' : 'small';
  const replicas = random.pick(size === 'large' ? LARGE_SIZES[members] : SMALL_SIZES);
  const builtIn = random.pick(SERVICES);
  // No seed that a test names draws boards or watches from these streams.
  const service = random.child('boards-419').chance(1, 5) ? 'boards' : builtIn;
  const fitting = WORKLOADS.filter((workload) => workload.service === service);
  const clients = 1 + smaller(random, CLIENTS_MOST);
  const minDelayMs = 1 + random.below(3);
  const hasLargeValues =
    members === 'founded' && service === 'kv' && random.child('values').chance(1, 3);
  // No seed that a test names draws sites from this stream.
  const geography = random.child('sites-217');
  const hasSites = replicas > 1 && geography.chance(1, 4);
  const frontends = 1 + smaller(random, FRONTENDS_MOST);
  const serves = replicas <= FRONTENDS_MOST && random.child('serve').chance(1, 3);
  // No seed that a test names draws devices from this stream.
  const offline = random.child('offline-6');
  const devices = offline.chance(1, 3) ? offline.pick([1, 1, 1, 2]) : 0;
  const backlog = random.child('backlog');
  // No seed that a test names draws branches from this stream.
  const star = random.child('branches-388');
  const branches = members === 'founded' && star.chance(1, 4) ? 1 + star.below(3) : 0;
  const keepsBacklog = backlog.chance(3, 4);
  const plan: Plan = {
    seed,
    minZones: 1,
    sites: hasSites ? drawSites(geography, replicas) : null,
    service,
    // No seed that a test names draws the built-in kv from this stream.
    hasBuiltInKv: random.child('built-in-5').chance(1, 5),
    members,
    replicas,
    branches,
    // Clients keep their list of addresses, so one front end must outlast all retirements.
    frontends: serves ? 1 : frontends,
    serves,
    frontendTurnMs: random.child('turns').pick([0, 0, 5, 20]),
    hasPages: random.child('pages').chance(1, 3),
    // No seed that a test names draws readers from this stream.
    hasReaders: random.child('readers-15191').chance(1, 5),
    clients,
    workloads: someOf(random, fitting, fitting.length),
    faults: [
      ...drawFaults(random, members, replicas).filter(
        ({ needsSites }) => hasSites || needsSites !== true,
      ),
      ...(branches === 0 ? [] : someOf(star, BRANCH_FAULTS, 3)),
    ],
    faultsAtOnce: 1 + random.below(3),
    calmMs: random.pick([100, 300, 800]),
    loadMs: 2000 + random.below(2500),
    thinkMs: clients * random.pick(THINK_MS[size]),
    timeoutMs: random.pick([1500, 3000, 6000]),
    gossipIntervalMs: random.pick([200, 1000]),
    readForMs: random.child('laziness').pick([0, 0, 30, 3000]),
    snapshotEvery: random.pick([5, 30, 50_000]),
    logLimit: members === 'founded' ? random.pick([null, 40, 200]) : null,
    keepsBacklog,
    // No seed that a test names draws a hold from this stream.
    holdsLogs: random.child('holds-27997').chance(1, 4),
    // A run is short, so only a tiny limit sends an ordinary absence to the disk.
    ...(keepsBacklog && members === 'founded' && backlog.chance(1, 2) ? { logLimit: 16 } : {}),
    hasLargeValues,
    hasWatches: random.child('watches-206577').chance(1, 3),
    hasBursts: service === 'kv' && random.child('bursts').chance(1, 2),
    // No seed that a test names draws a consumer from this stream.
    hasConsumer: random.child('changes-16').chance(1, 4),
    // No seed that a test names draws tenants from this stream.
    hasTenants: random.child('tenants-3').chance(1, 6),
    hasFolders: random.child('folders').chance(3, 4),
    hasStock: random.child('stock').chance(5, 6),
    hasTickets: random.child('tickets').chance(1, 2),
    hasTransactions: random.child('transactions').chance(2, 3),
    hasShops: random.child('shops').chance(3, 4),
    // As in `runsTransactions`, the primary lifts the write times of the forced updates that follow a sale.
    hasHomes: service !== 'boards' && (branches > 0 || random.child('homes').chance(7, 8)),
    devices,
    hasRows: service === 'boards' && random.child('rows').chance(2, 3),
    awayDays:
      devices > 0 ? offline.pick([0, 0, 2, offline.child('weeks').pick([14, 30, 90, 130])]) : 0,
    hasRestore: devices > 0 && offline.chance(1, 3),
    // Small bounds on counts would hide a missing bound on bytes.
    ...(hasLargeValues ? { snapshotEvery: 50_000, logLimit: null } : {}),
    network: { minDelayMs, maxDelayMs: minDelayMs + random.pick([0, 2, 15]) },
    healsInTwoSteps: replicas >= 3 && random.chance(1, 4),
  };
  const hasGroups = plan.hasStock && runsTransactions(plan) && replicas > 1;
  const faults =
    hasGroups && random.child('groups').chance(2, 3)
      ? [...plan.faults, crashWithinGroup]
      : plan.faults;
  return { ...plan, faults, minZones: keepsTwoZones(plan) && geography.chance(1, 2) ? 2 : 1 };
}

export const runsBuiltInKv = (plan: Pick<Plan, 'service' | 'hasBuiltInKv'>): boolean =>
  plan.hasBuiltInKv && plan.service === 'kv';

/** The model of the boards cannot follow a write time that the primary has lifted. */
export const runsTransactions = ({ hasTransactions, service }: Plan): boolean =>
  hasTransactions && (service === 'kv' || service === 'hungry');

export const runsShops = (plan: Plan): boolean => plan.hasShops && runsTransactions(plan);

/** Whether replicas of two zones run whenever the run requires an update to succeed. */
const keepsTwoZones = ({ sites, healsInTwoSteps, faults }: Plan): boolean =>
  sites !== null && !healsInTwoSteps && !faults.some((kind) => kind.changesMembers === true);

/** Where members change, one kind of change at least. */
function drawFaults(
  random: Random,
  members: Plan['members'],
  replicas: number,
): readonly FaultKind[] {
  const possible = FAULT_KINDS.filter((kind) => replicas >= leastReplicas(kind));
  const added = possible.filter(
    ({ name, inOneSeedOf, stream = name }) =>
      inOneSeedOf !== undefined && random.child(stream).chance(1, inOneSeedOf),
  );
  const pool = possible.filter(({ inOneSeedOf }) => inOneSeedOf === undefined);
  const ofMembers = pool.filter(({ needsDynamicMembers }) => needsDynamicMembers === true);
  const others = pool.filter(({ needsDynamicMembers }) => needsDynamicMembers !== true);
  if (members !== 'founded') {
    return [
      ...someOf(random, others, 6),
      ...added.filter((kind) => kind.needsDynamicMembers !== true),
    ];
  }
  return [...someOf(random, ofMembers, 2), ...someOf(random, others, 3), ...added];
}

/** One line for people. */
export function describePlan(plan: Plan): string {
  const { members, replicas, frontends, clients, service, workloads, faults } = plan;
  const values = plan.hasLargeValues ? ' with large values' : '';
  const sites = plan.sites === null ? '' : ` at ${plan.sites.length} sites`;
  const branches = plan.branches === 0 ? '' : `, ${plan.branches} branches`;
  const zones = plan.minZones === 2 ? ' with --min-zones 2' : '';
  const away = plan.awayDays === 0 ? '' : ` that stay away for ${plan.awayDays} days`;
  const devices =
    plan.devices === 0
      ? ''
      : `, ${plan.devices} devices${away}${plan.hasRestore ? ', a restore' : ''}`;
  const tickets = plan.hasTickets ? ', tickets' : '';
  const folders = plan.hasFolders ? ', folders' : '';
  const transactions = runsTransactions(plan)
    ? `, transactions${folders}${plan.hasStock ? ', imports' : ''}`
    : '';
  const shops = runsShops(plan) ? ', shops' : '';
  const hosts = `${plan.serves ? ' under serve' : ''}${plan.hasPages ? ' on pages' : ''}${plan.hasReaders ? ' with readers' : ''}`;
  return (
    `${replicas} replicas (${members})${sites}${branches}, ${frontends} front ends${zones}, ${clients} clients of ${runsBuiltInKv(plan) ? 'the built-in kv' : service}${values}: ` +
    `${workloads.map(({ name }) => name).join(', ')}${plan.hasWatches ? ', watches' : ''}` +
    `${plan.hasBursts ? ', bursts' : ''}${plan.hasConsumer ? ', a consumer' : ''}${plan.hasTenants ? ', claims' : ''}${tickets}${transactions}${shops}${plan.hasHomes ? ', homes' : ''}${devices}${plan.hasRows ? ', rows' : ''}; faults: ` +
    `${faults.map(({ name }) => name).join(', ')} (${plan.faultsAtOnce} at once, every ` +
    `${plan.calmMs} ms at most) for ${plan.loadMs} ms${hosts}`
  );
}

/** Below `bound`, small numbers more often. */
const smaller = (random: Random, bound: number): number =>
  Math.min(random.below(bound), random.below(bound));

/** 1 to `most` of `items`, in a drawn order. */
function someOf<Item>(random: Random, items: readonly Item[], most: number): Item[] {
  const left = [...items];
  const count = 1 + random.below(Math.min(most, left.length));
  return Array.from({ length: count }, () => left.splice(random.below(left.length), 1)).flat();
}
