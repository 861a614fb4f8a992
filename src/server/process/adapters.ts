/** The real adapters that replicas and front ends share: logs, transport and discovery. */

import { join } from 'node:path';
import { pino } from 'pino';
import { withLoggedLeftovers } from '../../engine/execution/index.js';
import { checkingAuthorities } from '../../platform/access/credential-check.js';
import { placeToListen } from '../../platform/access/key-files.js';
import { openTls } from '../../platform/access/tls-files.js';
import { FatalError, HearsayError, thrownText } from '../../base/errors.js';
import { isName, type Name, NAME_FORM } from '../../base/ids.js';
import { printable } from '../../base/text/printable.js';
import { shielded, type Undo, undoAll } from '../../engine/environment/index.js';
import { shieldProcess, threadWatchdog } from '../../engine/limits/index.js';
import { openDiscovery, SeedList } from '../../platform/discovery/open.js';
import { dnsNameIn } from '../../platform/discovery/place.js';
import type { DiscoveryComponents } from '../../platform/discovery/polling.js';
import { formatTraceJson } from '../../platform/observe/json.js';
import { toTraceEvent } from '../../platform/observe/trace.js';
import type { Discovery } from '../../platform/ports/discovery.js';
import type { EventSink } from '../../platform/ports/event-sink.js';
import type { KeepConnected, Transport } from '../../platform/ports/transport.js';
import { withoutScheme } from '../../platform/runtime/address-book.js';
import type { Scheduler } from '../../platform/ports/scheduler.js';
import { RealScheduler, SystemRandom } from '../../platform/runtime/system.js';
import { makeDirectory } from '../../platform/files/atomic-file.js';
import { RotatingFile } from '../../platform/files/rotating-file.js';
import { expectNodeForServers } from '../../platform/transport/bun.js';
import { reportingDials } from '../../platform/transport/dial-reports.js';
import { keepConnected } from '../../platform/transport/dialer.js';
import { DisturbedTransport } from '../../platform/transport/disturbed.js';
import {
  connectionLimitsFor,
  openFilesAllowed,
} from '../../platform/transport/listener/open-files.js';
import { tunnelsThrough } from '../../platform/transport/proxy.js';
import { WebSocketTransport } from '../../platform/transport/ws-transport.js';
import type { MemberAddress } from '../../wire/messages.js';
import type { Address } from '../flags.js';
import type { FrontendOptions, ReplicaOptions } from '../shared/options.js';
import { type AccessInit, openAccess } from './access.js';

/** A process is ready after this time even if peers are missing. */
const READY_PATIENCE_MS = 3000;

/** Processes that are started together come up within this time. */
const EAGER_MS = 5000;

/** A process is ready when nothing is missing. After a grace period, it is also ready if it can serve at all. */
export function readiness(
  scheduler: Scheduler,
  waitsFor: () => string | null,
  isOfUse: () => boolean,
): () => boolean {
  const contentAtMs = scheduler.monotonicMs() + READY_PATIENCE_MS;
  return () => waitsFor() === null || (isOfUse() && scheduler.monotonicMs() >= contentAtMs);
}

export type Adapters = Awaited<ReturnType<typeof openAdapters>>;

/** Opens what both kinds of server need. Rejects with FatalError or HearsayError. */
export async function openAdapters(
  options: ReplicaOptions | FrontendOptions,
  role: 'replica' | 'frontend',
  credentials?: AccessInit['credentials'],
) {
  const name = nameOf(options.name);
  const real = new RealScheduler(options.clockOffsetMs);
  const scheduler = options.scheduler ?? real;
  const random = new SystemRandom();
  const sinks = await openSinks(options);
  const sink = sharingBranchEvents(sinks.sink, options);
  const service = withLoggedLeftovers(options.service, sink);
  const network = await openNetwork(options, real, sink, role === 'replica', credentials);
  const discovery = discoveryOf(options, { scheduler, random, say: sink.say.bind(sink) });
  const { transport } = network;
  const isMetered = role === 'replica' && options.branch === true;
  const keep: KeepConnected = (address, onConnection, onLost) =>
    keepConnected({
      transport,
      address,
      scheduler,
      random,
      onConnection,
      onLost,
      eagerMs: EAGER_MS,
      isMetered,
    });
  const components = { scheduler, random, transport, keepConnected: keep, sink };
  return { name, service, sinks, discovery, components, ...network };
}

/** Returns null without any address to look at. */
function discoveryOf(
  { members, join, discover }: ReplicaOptions | FrontendOptions,
  components: DiscoveryComponents,
): Discovery | null {
  const seeds = [...join, ...members.map(({ address }) => address)];
  if (discover !== null) return openDiscovery(discover, 'replica', components);
  return seeds.length > 0 ? new SeedList(seeds) : null;
}

/**
 * Builds the transport in layers: WebSockets with TLS, injected faults, the cluster key, and tokens. With `guards`,
 * incoming connections need the cluster key, which clients lack. The gate is null without tokens.
 */
async function openNetwork(
  options: ReplicaOptions | FrontendOptions,
  scheduler: RealScheduler,
  sink: EventSink,
  guards: boolean,
  credentials: AccessInit['credentials'],
) {
  expectNodeForServers();
  const { name, listen, clusterKey, insecure, tls } = options;
  const place = placeToListen({ listen, clusterKey, insecure });
  const onProblem = (words: string): void => sink.say('warn', words);
  const tlsFiles = tls === null ? null : openTls(tls, onProblem);
  const certificates = tlsFiles?.certificates ?? (() => []);
  const sharedName = dnsNameIn(options.discover ?? '');
  const access = tlsFiles && { identity: tlsFiles.identity, isMutual: guards, sharedName };
  const tunnels =
    options.branch === true && options.proxy ? await tunnelsThrough(options.proxy) : null;
  const limits = connectionLimitsFor(openFilesAllowed());
  const webSockets = new WebSocketTransport(limits, access, tunnels);
  const trusted =
    access === null
      ? withTlsOfSeeds(webSockets, options)
      : checkingAuthorities(webSockets, access, scheduler);
  const reported = reportingDials(trusted, scheduler, sink, (address) =>
    mayBeInternal(options, address),
  );
  const isUnguarded = guards && clusterKey === null && !insecure;
  const inner = disturbable(options, scheduler, isUnguarded ? refusingProxies(reported) : reported);
  const ca = () => tlsFiles?.identity().ca;
  const init = { inner, scheduler, name: nameOf(name), guards, credentials, ca, onProblem };
  return { listen: place, ...openAccess(options, init), certificates };
}

function refusingProxies(inner: Transport): Transport {
  return {
    listen: (init) => inner.listen({ ...init, web: { lacks: 'key' } }),
    dial: (address) => inner.dial(address),
  };
}

/** A branch that joins by `wss://` never dials a member without TLS, whatever address that member advertises. */
function withTlsOfSeeds(
  inner: Transport,
  { branch, seedsUseTls }: ReplicaOptions | FrontendOptions,
): Transport {
  if (branch !== true || seedsUseTls !== true) return inner;
  return {
    listen: (init) => inner.listen(init),
    dial: (address) => inner.dial(`wss://${withoutScheme(address)}`),
  };
}

/** A branch behind a proxy also tries the advertised addresses of members, but only those in `--join` need to work. */
function mayBeInternal(options: ReplicaOptions | FrontendOptions, address: string): boolean {
  const { branch, seedsUseTls, proxy, join: seeds } = options;
  const isBehindProxy =
    seedsUseTls === true || Boolean(proxy) || seeds.some((seed) => seed.includes('/'));
  return branch === true && isBehindProxy && options.discover === null && !seeds.includes(address);
}

/** Lets the launcher cut this process's connections, for demonstrations. */
function disturbable(
  { followDisturbance }: ReplicaOptions | FrontendOptions,
  scheduler: Scheduler,
  inner: Transport,
): Transport {
  if (followDisturbance === undefined) return inner;
  const transport = new DisturbedTransport({ inner, scheduler });
  followDisturbance((disturbance) => transport.disturb(disturbance));
  return transport;
}

/** Also sends the events of a branch to its launcher, if it has one. */
function sharingBranchEvents(
  sink: EventSink,
  { name, branch, branchEvents }: ReplicaOptions | FrontendOptions,
): EventSink {
  if (branch !== true || branchEvents === undefined) return sink;
  const trace: EventSink['trace'] = (noted, atMs) => {
    sink.trace(noted, atMs);
    branchEvents.send(toTraceEvent(noted, nameOf(name), atMs));
  };
  return { ...sink, trace };
}

interface Sinks {
  readonly sink: EventSink;
  /** Logs to the file only. */
  readonly keep: EventSink['say'];
  /** Logs a warning, and prints it even if a launcher started the process. */
  readonly alert: (message: string) => void;
  close(): Promise<void>;
}

/** Opens the process log and the gossip log. Without a log directory, warnings go to stderr. */
async function openSinks(
  options: Pick<ReplicaOptions, 'name' | 'logDirectory' | 'gossipLog' | 'speaks' | 'printsFaults'>,
): Promise<Sinks> {
  const { name, logDirectory, gossipLog, speaks = false, printsFaults = false } = options;
  const print: EventSink['say'] = (level, message, topic) => {
    if (level === 'detail' || (level === 'info' && !speaks && topic !== 'release')) return;
    process.stderr.write(`${name}: ${printable(message)}\n`);
  };
  if (logDirectory === null) {
    return {
      sink: { trace: () => {}, say: print },
      keep: () => {},
      alert: (message) => print('warn', message),
      close: async () => {},
    };
  }
  await makeDirectory(logDirectory).catch((cause: unknown) => {
    const why = thrownText(cause);
    throw new FatalError(`cannot use the log directory ${logDirectory}: ${why}`, { cause });
  });
  const onLoss = (message: string): void => print('warn', message);
  const path = (suffix: string): string => join(logDirectory, `${name}${suffix}.jsonl`);
  const words = new RotatingFile({ path: path(''), onLoss });
  const gossip = gossipLog === 'on' ? new RotatingFile({ path: path('.gossip'), onLoss }) : null;
  const logger = pino(
    { base: { name }, timestamp: pino.stdTimeFunctions.isoTime },
    {
      write: (line: string) => words.append(line.trimEnd()),
    },
  );
  // A statement of the service can cause a warning, and the watchdog must not stop it in the logger.
  const keep: EventSink['say'] = (level, message) =>
    shielded(() => logger[level === 'detail' ? 'info' : level](message));
  return {
    keep,
    alert: (message) => {
      keep('warn', message);
      print('warn', message);
    },
    sink: {
      trace: (trace, atMs) => gossip?.append(formatTraceJson(trace, name, atMs)),
      say: (level, message, topic) => {
        keep(level, message);
        if (speaks || (topic === 'service' ? printsFaults : topic !== undefined))
          print(level, message, topic);
      },
    },
    close: async () => {
      await words.close();
      await gossip?.close();
    },
  };
}

/** Prepares the process for stops of service code, until the returned function is called. */
export const useLimits = (sinks: Sinks): Undo => undoAll([shieldProcess(), logLimitsOff(sinks)]);

/** Logs whenever the limits on service code go off or on again. */
const logLimitsOff = ({ alert }: Sinks): Undo =>
  threadWatchdog().follow((whyOff) =>
    alert(
      whyOff === null
        ? 'the limits on service code are on again'
        : `the limits on service code are off, so an endless operation would block this process: ${whyOff}`,
    ),
  );

export function membersOf(addresses: readonly Address[]): MemberAddress[] {
  return addresses.map(({ name, address }) => ({ name: nameOf(name), address }));
}

function nameOf(text: string): Name {
  if (isName(text)) return text;
  throw new HearsayError('INVALID', `"${text}" is not a valid name: use ${NAME_FORM}`);
}
