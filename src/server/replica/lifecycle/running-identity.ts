/** One identity with its running driver. Turns the driver's callbacks into the two events that end its service. */

import { FatalError, thrownText } from '../../../base/errors.js';
import { memberIdOf } from '../../../base/ids.js';
import type { FormerState } from '../../../platform/ports/database.js';
import type { OpenStorage } from '../../../platform/ports/replica-storage.js';
import { AddressBook } from '../../../platform/runtime/address-book.js';
import type { MemberAddress } from '../../../wire/messages.js';
import type { IdentityEnd, ReplicaInit } from '../components.js';
import { ReplicaDriver } from '../driver.js';
import { type RejoinNote, newNote } from '../rejoin/rejoin-note.js';
import { readMetadata } from '../metadata.js';
import { hasUpdates, RESUBMIT } from '../rejoin/stored-updates.js';
import type { LifecycleContext } from './context.js';
import { OtherClusters, type SecondCluster } from './other-clusters.js';
import { beginStart } from './start.js';
import { withFounders } from './stored-founders.js';

/** Why a driver has stopped by itself, or must stop. */
export type Ending =
  | { readonly kind: 'failed'; readonly error: FatalError }
  | ({ readonly kind: 'ended' } & IdentityEnd)
  | ({ readonly kind: 'second-cluster' } & SecondCluster);

/** The identity is over, but serves until a successor can (rules D12, L1). */
interface StandIn {
  readonly kind: 'stand-in';
  readonly note: RejoinNote;
  readonly isNoteStored: boolean;
  readonly others: readonly MemberAddress[];
}

export interface RunningIdentity {
  readonly openStorage: OpenStorage;
  readonly driver: ReplicaDriver;
  readonly ending: Promise<Ending>;
  readonly standIn: Promise<StandIn>;
}

function deferred<Value>(): readonly [Promise<Value>, (value: Value) => void] {
  let resolve: (value: Value) => void = () => {};
  const promise = new Promise<Value>((settle) => (resolve = settle));
  return [promise, resolve];
}

/** Resolves with null if the process has stopped meanwhile. Rejects with FatalError. The caller then closes the journal. */
export async function startIdentity(
  context: LifecycleContext,
  openStorage: OpenStorage,
): Promise<RunningIdentity | null> {
  if (context.isStopped) return null;
  const { components, isBranch, isSuccessor } = context;
  const { storage, sink, scheduler } = components;
  const { onHttp: _, ...settings } = context.init;
  const { identity, journal } = openStorage;
  const memberId = memberIdOf(settings.name, identity.nonce);
  const start = await beginStart(openStorage, { memberId, isBranch, isSuccessor }, components);
  const resubmits = !isSuccessor && (await hasUpdates(journal, RESUBMIT));
  const unsettled = await storage.unsettled().catch((error: unknown) => {
    const unreadable = `${thrownText(error)}; repair the file, and restart`;
    sink.say('error', unreadable);
    return { unreadable };
  });
  const rebuildsFrom = await readMetadata(journal, 'rebuild-from');
  const [ending, end] = deferred<Ending>();
  const [standIn, beginStandIn] = deferred<StandIn>();
  let driver: ReplicaDriver | null = null;
  const otherClusters = new OtherClusters(context, identity, (found) =>
    end({ kind: 'second-cluster', ...found }),
  );
  const onStandIn: ReplicaInit['onStandIn'] = ({ reason, message }, others) => {
    const note = start.rejoinNote ?? newNote(reason, message, driver?.olderCopy?.confirmed);
    beginStandIn({ kind: 'stand-in', note, isNoteStored: start.rejoinNote !== null, others });
  };
  const { seeds, listed } = settings.cluster;
  const clusterId = context.clusterIdOf(identity);
  driver = await startDriver(context, openStorage, {
    ...{ ...settings, ...start, memberId, rebuildsFrom, resubmits, unsettled },
    cluster: { clusterId, generation: identity.generation, listed, seeds: new AddressBook(seeds) },
    withFounders:
      identity.clusterId === null
        ? (stored) => withFounders(context, openStorage, stored)
        : undefined,
    initialHash: identity.initialHash,
    advertise: context.ownAddress,
    saveUnsettled: (updates) => storage.saveUnsettled(updates),
    hasStandIn: isSuccessor,
    onStandIn: isSuccessor || rebuildsFrom !== null ? undefined : onStandIn,
    onHalt: (error) => end({ kind: 'failed', error }),
    onEnd: (ended) => end({ kind: 'ended', ...ended }),
    // Deferred, because this may kill the driver, which is still handling the hello.
    onStranger: (hello) =>
      scheduler.soon(() => void (driver && otherClusters.onHello(driver, hello))),
  });
  return driver && { openStorage, driver, ending, standIn };
}

async function startDriver(
  context: LifecycleContext,
  { journal, history, backlog }: OpenStorage,
  init: ReplicaInit,
): Promise<ReplicaDriver | null> {
  const { components, transport } = context;
  const { openDatabase, openFormerState, storage } = components;
  const database = await openDatabase(init.memberId, storage);
  let former: FormerState | null = null;
  try {
    if (context.isStopped) {
      database.close();
      return null;
    }
    former = (await openFormerState?.(init.memberId, storage)) ?? null;
    const loading = { former, onProgress: context.progressOf('loading the state') };
    const stores = { journal, history, backlog, database, newSpool: () => storage.newSpool() };
    return await ReplicaDriver.start({ ...components, ...stores, transport, loading }, init);
  } catch (error) {
    database.close();
    throw error;
  } finally {
    former?.close();
    context.obstacle = null;
  }
}

/** Saves the forced updates that an ended identity has answered, and that a recovery has dropped. */
export async function keepLostForced(
  { components: { storage, sink } }: LifecycleContext,
  { lost }: IdentityEnd,
): Promise<void> {
  if (lost.length === 0) return;
  await storage.keep('lost-forced', lost);
  const what = `${lost.length} forced updates were answered here, and are lost, because "hearsay recover" has continued without them`;
  sink.say('error', `${what}; lost-forced.json in the archived directory has them`);
}

export const damageIn = (error: unknown): FatalError['damage'] =>
  error instanceof FatalError ? error.damage : null;
