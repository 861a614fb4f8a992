/**
 * The life cycle of a replica process. One port (front-door.ts) and one data directory outlive its identities.
 *
 * - With data, the process serves them (`#resume`).
 * - Without data, it founds a cluster or joins one (`#startEmpty`; join.ts lists the steps of a join).
 * - When its identity ends, it archives the data and joins again. The new identity resubmits the updates that only
 *   the old one had (`#renew`; rules D7, E).
 * - If it was retired in its absence, it serves on while a second life catches up (`#catchUpBeside`; rule D12).
 * - If it has founded a second cluster by mistake, it gives that cluster up (`#onStranger`; rule C1).
 */

import { assert } from '../../../base/assert.js';
import { type OnProgress, withProgress } from '../../../base/byte-source.js';
import { fatal, FatalError, HearsayError, thrownText } from '../../../base/errors.js';
import { memberIdOf, type Name, originOf } from '../../../base/ids.js';
import { expectFoundable, objectionToFounding } from '../../../engine/contract/founding.js';
import type { LogRecord } from '../../../log/record.js';
import type { FormerState } from '../../../platform/ports/database.js';
import type { Identity, Residence } from '../../../platform/ports/replica-place.js';
import { AddressBook } from '../../../platform/runtime/address-book.js';
import { pause } from '../../../platform/runtime/retry.js';
import type { Hello } from '../../../wire/messages.js';
import { anonymous, type Asker } from '../../shared/ask.js';
import { givenClusterId } from '../../shared/handshake.js';
import {
  clusterMissing,
  type FirstCluster,
  isMissed,
  isRestoredBeside,
  Lookout,
} from '../../shared/which-cluster.js';
import { describeDamage } from '../disk/recovery.js';
import type { IdentityEnd, ReplicaCluster } from '../components.js';
import { ReplicaDriver } from '../driver.js';
import type { LifeComponents, LifeInit, RestoredBackup, WantedCluster } from './components.js';
import { FrontDoor } from './front-door.js';
import { expectSuitable, makeFirstIdentity, makeJoinedIdentity, nextBoot } from './identity.js';
import { Joiner, type JoinInit } from './join.js';
import { readDonor } from '../succession/rebuild.js';
import { readUpdates } from '../succession/resubmission.js';
import {
  describeFirstCluster,
  giveUpSecond,
  resolveSecondCluster,
} from '../succession/second-cluster.js';
import {
  describeJoinWithBackup,
  describeOldCluster,
  describeRestored,
  withRestoreRemedy,
} from './restored-start.js';
import { SnapshotDownload } from './snapshot-download.js';

export type { LifeComponents, LifeInit, WantedCluster } from './components.js';

/** How one join differs from the settings of the process. */
type JoinWish = Partial<
  Pick<JoinInit, 'initialHash' | 'replaces' | 'clusterId' | 'isPatient' | 'donor'>
> & {
  /** Known addresses of members, tried before the seeds. */
  readonly addresses?: readonly string[];
  /** Updates that only the previous identity had. */
  readonly takeOver?: readonly LogRecord[];
};

/** Time between two log lines about a long copy of the state. */
const PROGRESS_MS = 3000;

const ESTABLISHED_POLL_MS = 100;

export class ReplicaLife {
  readonly #components: LifeComponents;
  readonly #init: LifeInit;
  readonly #door: FrontDoor;
  #driver: ReplicaDriver | null = null;
  #joiner: Joiner | null = null;
  /** The life of the next identity, while this identity stands in. */
  #successor: ReplicaLife | null = null;
  /** Set if this life is such a successor. */
  readonly #returning: JoinWish | null;
  /** Set while a founder looks for an existing cluster. */
  #lookout: Lookout | null = null;
  /** The member that the present identity was rebuilt from; null if any member could give the snapshot. */
  #donor: Name | null = null;
  /** Limits `#onStranger` to one check at a time. */
  #isCheckingStranger = false;
  /** The backup in `--data`, if this process started without data or gave up its cluster. */
  #restored: RestoredBackup | null = null;
  #hasReportedOldCluster = false;
  /** The progress of a long copy of the state. */
  #copying: string | null = null;
  #isOver = false;

  /**
   * Resolves when the replica serves or has begun to join. Rejects with FatalError if the port or the data are
   * unusable, and with INVALID if the data have another initial state.
   */
  static async start(
    components: LifeComponents,
    init: LifeInit,
    returning: JoinWish | null = null,
  ): Promise<ReplicaLife> {
    const { transport, sink, place } = components;
    let life: ReplicaLife | null = null;
    const reason = (): string =>
      `${init.name} does not serve yet: it waits for ${life?.waitsFor ?? 'its start'}`;
    // Open the data first: if both data and port are in use, the error should name the data.
    const residence = await place.open();
    try {
      const door = await FrontDoor.open({
        ...{ transport, address: init.listen, reason },
        ...(init.onHttp === undefined ? {} : { onHttp: init.onHttp }),
        onNuisance: (what) => sink.say('warn', what),
        onCaller: (hello) => {
          if (life !== null) life.#lookout?.onCaller(hello);
        },
      });
      life = new ReplicaLife(components, init, door, returning);
      init.onOpen?.(life);
      await (residence === null ? life.#startEmpty() : life.#resume(residence));
      return life;
    } catch (error) {
      await life?.kill();
      await residence?.journal.close();
      await place.release();
      throw error;
    }
  }

  private constructor(
    components: LifeComponents,
    init: LifeInit,
    door: FrontDoor,
    returning: JoinWish | null,
  ) {
    this.#returning = returning;
    this.#components = components;
    this.#init = init;
    this.#door = door;
  }

  /** `HOST:PORT` as bound. */
  get address(): string {
    return this.#door.address;
  }

  /** Null while the process has no identity. */
  get driver(): ReplicaDriver | null {
    return this.#driver;
  }

  /** Describes what keeps the replica from serving as a member, or is null. */
  get waitsFor(): string | null {
    if (this.#driver === null)
      return this.#joiner?.waitsFor ?? this.#lookout?.waitsFor ?? this.#copying ?? 'its data';
    if (this.#driver.isBranch) return this.#driver.waitsFor;
    if (!this.#driver.isMember && !this.#driver.isRejected) {
      const role = this.#init.branch === true ? 'a branch' : 'a member';
      return this.#driver.lostMajority ?? `the primary to make it ${role}, once it has caught up`;
    }
    return (
      this.#driver.waitsFor ?? (this.#driver.isCounted ? null : 'the updates of the other members')
    );
  }

  /** True for a member whose incarnation is confirmed, and whose records are accepted. An unconfirmed one may be a copy. */
  get isOfUse(): boolean {
    const driver = this.#driver;
    if (driver?.isBranch === true) return true;
    return driver !== null && driver.isMember && driver.isStartGranted && !driver.isRejected;
  }

  /** Answers the open requests and writes everything to disk, then stops. */
  async drain(): Promise<void> {
    await this.#finish((driver) => driver.drain());
  }

  async close(): Promise<void> {
    await this.#finish((driver) => driver.close());
  }

  /** Ends at once, as a crash would. */
  async kill(): Promise<void> {
    await this.#finish((driver) => driver.kill());
  }

  async #finish(end: (driver: ReplicaDriver) => Promise<void>): Promise<void> {
    this.#isOver = true;
    this.#joiner?.stop();
    this.#lookout?.stop();
    const successor = this.#successor;
    await Promise.all([this.#driver && end(this.#driver), successor && successor.#finish(end)]);
    await this.#door.close();
    await this.#components.place.release();
  }

  async #resume(residence: Residence): Promise<void> {
    await expectSuitable(
      this.#init,
      residence.identity,
      this.#components.place.where,
      this.#listedId,
    );
    const givenUp = await resolveSecondCluster(residence, this.#asker);
    if (givenUp === null) return this.#serve(residence);
    void this.#rejoin(givenUp.first, givenUp.takeOver);
  }

  async #startEmpty(): Promise<void> {
    const { cluster, name } = this.#init;
    if (this.#returning !== null) return void this.#join(this.#returning);
    if (cluster.listed.length > 0) return this.#foundWithListed(cluster);
    this.#restored = (await this.#init.restored?.()) ?? null;
    if (cluster.founds) return this.#foundOrJoin(cluster);
    if (cluster.seeds === null) {
      const problem = `${name} has no data in ${this.#components.place.where}`;
      const remedy = 'give --init to found a cluster, or --join, --discover or --members';
      throw new HearsayError('INVALID', `${problem}: ${remedy}`);
    }
    void this.#join({ initialHash: await this.#wantedHash() });
  }

  /** If the cluster has formed already, its members end this identity, and the process joins. */
  async #foundWithListed({ listed }: WantedCluster): Promise<void> {
    const objection = objectionToFounding(this.#components.service);
    if (objection !== null) {
      const addresses = listed.map(({ address }) => address);
      const seeds = new AddressBook(null, addresses);
      const asker = anonymous(this.#components, null);
      this.#lookout = new Lookout({ asker, seeds, listens: true });
      const clusterExists = await this.#lookout.findsCluster();
      this.#lookout = null;
      if (this.#isOver) return;
      const remedy = 'if the cluster exists already, first start a member that has data';
      if (!clusterExists) throw new HearsayError('INVALID', `${objection.message}; ${remedy}`);
    }
    await this.#serve(await this.#makeFirst(null));
  }

  /** Founds a cluster only if none exists. */
  async #foundOrJoin({ seeds, clusterId }: WantedCluster): Promise<void> {
    const { sink } = this.#components;
    const lookout = new Lookout({
      asker: this.#asker,
      seeds,
      listens: clusterId === null,
      isRestored: this.#restored !== null,
    });
    this.#lookout = lookout;
    const duration = lookout.listenMs === 0 ? '' : `, for ${lookout.listenMs / 1000} s`;
    sink.say(
      'info',
      `has no data: before it founds a cluster it looks for an existing one${duration}`,
    );
    const clusterExists = await lookout.findsCluster();
    this.#lookout = null;
    if (this.#isOver) return;
    if (lookout.first !== null) {
      sink.say(
        'warn',
        `founds no cluster: ${describeFirstCluster(this.#init.name, lookout.first)}`,
      );
      void this.#rejoin(lookout.first, []);
    } else if (clusterExists) {
      void this.#join({ initialHash: await this.#wantedHash(), isPatient: true });
    } else {
      if (this.#restored === null) expectFoundable(this.#components.service);
      const residence = await this.#makeFirst(clusterId ?? undefined);
      const from = this.#restored === null ? '' : ` from ${describeRestored(this.#restored)}`;
      sink.say('info', `has founded cluster ${residence.identity.clusterId}${from}`);
      await this.#serve(residence);
    }
  }

  /** The hash of the initial state that the cluster must have begun with, or null for any. */
  async #wantedHash(): Promise<string | null> {
    return this.#init.expectsInitial ? (await this.#init.initial()).stateHash : null;
  }

  /** Joins the older cluster that still lists this replica as a member. */
  #rejoin({ clusterId, addresses }: FirstCluster, takeOver: readonly LogRecord[]): Promise<void> {
    return this.#join({ clusterId, addresses, takeOver, isPatient: true });
  }

  /** Handles a replica of another cluster. If that cluster lists this replica, it is the older one (rule C1). */
  async #onStranger(hello: Hello, residence: Residence): Promise<void> {
    const { cluster, name } = this.#init;
    const driver = this.#driver;
    // The launcher that drew the id of this cluster knows that it is the right one.
    if (driver === null || cluster.listed.length > 0 || cluster.clusterId !== null) return;
    const first = clusterMissing(name, this.#components.service.name, hello);
    if (first === null || driver.written === null || this.#isCheckingStranger) return;
    if (hello.role === 'replica' && isRestoredBeside(residence.identity, hello)) {
      if (!this.#hasReportedOldCluster)
        this.#components.sink.say('error', describeOldCluster(first));
      this.#hasReportedOldCluster = true;
      return;
    }
    this.#isCheckingStranger = true;
    const isStillMissed = await isMissed(this.#components, name, first, [hello]);
    this.#isCheckingStranger = false;
    const { written } = driver;
    if (!isStillMissed || written === null || this.#driver !== driver || this.#isOver) return;
    this.#driver = null;
    try {
      const takeOver = await giveUpSecond(driver, written, first, residence, this.#asker);
      this.#restored = (await this.#init.restored?.()) ?? null;
      if (!this.#isOver) await this.#rejoin(first, takeOver);
    } catch (error) {
      this.#halt(fatal(error));
    }
  }

  #makeFirst(clusterId: string | null | undefined): Promise<Residence> {
    const { place, random } = this.#components;
    const initial: LifeInit['initial'] = async () => {
      const state = await this.#init.initial();
      return {
        ...state,
        database: withProgress(state.database, this.#progressOf('storing the initial state')),
      };
    };
    return makeFirstIdentity(
      { ...this.#init, initial },
      { place, random, clusterId, address: this.#ownAddress },
    );
  }

  get #ownAddress(): string {
    const { advertise, cluster, name } = this.#init;
    const listed = cluster.listed.find((member) => member.name === name);
    return advertise ?? listed?.address ?? this.#door.address;
  }

  /** The id of the cluster that `--members` names, or null. */
  get #listedId(): string | null {
    const names = this.#init.cluster.listed.map(({ name }) => name);
    return names.length === 0 ? null : givenClusterId(this.#components.service.name, names);
  }

  /** Closes the journal if the driver does not start, so that the next process can open it. */
  async #serve(residence: Residence): Promise<void> {
    try {
      await this.#startDriver(residence);
    } finally {
      if (this.#driver === null) await residence.journal.close();
    }
  }

  async #startDriver(residence: Residence): Promise<void> {
    // Ended while the data were made.
    if (this.#isOver) return;
    const { random, openDatabase, openFormerState, place, sink } = this.#components;
    const { name, onHttp: _, ...rest } = this.#init;
    const { identity, journal } = residence;
    if (journal.damage !== null) sink.say('error', describeDamage(journal.damage));
    const boot = await nextBoot(journal, random);
    const memberId = memberIdOf(name, identity.nonce);
    const hasStandIn = this.#returning !== null;
    // After an interrupted switch the stored updates are incomplete, because the stand-in has served again.
    const resubmits = !hasStandIn && (await readUpdates(journal)).length > 0;
    const unsettled = await place.unsettled().catch((error: unknown) => {
      sink.say('error', `${thrownText(error)}; repair the file, and restart`);
      return [];
    });
    const rebuildsFrom = await readDonor(journal);
    const database = await openDatabase(memberId, place);
    if (this.#isOver) return database.close();
    let former: FormerState | null = null;
    try {
      former = (await openFormerState?.(memberId, place)) ?? null;
      const loading = { former, onProgress: this.#progressOf('loading the state') };
      this.#driver = await ReplicaDriver.start(
        {
          ...this.#components,
          transport: this.#door.transport(),
          journal,
          history: residence.history,
          backlog: residence.backlog,
          database,
          loading,
          newSpool: () => place.newSpool(),
        },
        {
          ...{ ...rest, name, memberId, boot },
          origin: originOf(memberId, boot.nonce),
          cluster: this.#clusterOf(identity),
          initialHash: identity.initialHash,
          advertise: this.#ownAddress,
          rebuildsFrom,
          resubmits,
          unsettled,
          saveUnsettled: (updates) => place.saveUnsettled(updates),
          hasStandIn,
          onStandIn:
            hasStandIn || rebuildsFrom !== null
              ? undefined
              : (others) => void this.#catchUpBeside(identity, others),
          onHalt: (error) => this.#halt(error),
          onEnd: (end, donor) => void this.#renew(identity, end, donor),
          // Deferred, because this may kill the driver, which is still handling the hello.
          onStranger: (hello) =>
            this.#components.scheduler.soon(() => void this.#onStranger(hello, residence)),
        },
      );
    } catch (error) {
      database.close();
      throw error;
    } finally {
      former?.close();
      this.#copying = null;
    }
    // The process was stopped while the driver started.
    if (this.#isOver) await this.#driver.kill();
  }

  #clusterOf({ clusterId: stored, generation }: Identity): ReplicaCluster {
    const { seeds, listed } = this.#init.cluster;
    const clusterId = stored ?? this.#listedId;
    assert(clusterId !== null, 'the data or --members name the cluster');
    return { clusterId, generation, listed, seeds: new AddressBook(seeds) };
  }

  /** Archives the data of an identity that has ended, and joins as a new identity. */
  async #renew(
    old: Identity,
    { reason, records, lost, others }: IdentityEnd,
    rebuildsFrom: Name | null,
  ): Promise<void> {
    // A learner that has to start over is still in the middle of its rebuild.
    const startsOver = this.#driver?.isMember === false && ['behind', 'void'].includes(reason);
    this.#donor = rebuildsFrom ?? (startsOver ? this.#donor : null);
    this.#driver = null;
    if (this.#isOver) return;
    const { place, sink } = this.#components;
    try {
      if (lost.length > 0) {
        await place.keep('lost-forced', lost);
        const what = `${lost.length} forced updates were answered here, and are lost: a newer generation does not have them`;
        sink.say('error', `${what}; lost-forced.json in the archived directory has them`);
      }
      // A successor that stayed out would strand the updates of its stand-in.
      if (reason === 'removed' && this.#returning === null && rebuildsFrom === null) {
        const where = await place.putAway();
        sink.say('info', `was removed from its cluster; its data are in ${where}`);
        this.#isOver = true;
        await this.#door.close();
        return this.#init.onRemoved();
      }
    } catch (error) {
      return this.#halt(fatal(error));
    }
    await this.#join({ ...this.#wishAfter(old, others), takeOver: records, donor: this.#donor });
  }

  #wishAfter(old: Identity, others: IdentityEnd['others']): JoinWish {
    return {
      initialHash: old.initialHash,
      replaces: true,
      addresses: others.map(({ address }) => address).filter((address) => address !== ''),
      clusterId: this.#clusterOf(old).clusterId,
    };
  }

  /** Runs the next identity until it is a member, and then ends the retired identity. A restart continues both. */
  async #catchUpBeside(old: Identity, others: IdentityEnd['others']): Promise<void> {
    const { meter: _, place, ...components } = this.#components;
    const { scheduler, sink } = components;
    const onHalt = (error: FatalError | HearsayError): void => {
      void this.#driver?.kill();
      this.#halt(error);
    };
    try {
      const successor = await ReplicaLife.start(
        { ...components, place: place.successor(), transport: this.#door.transport('successor') },
        { ...this.#init, onOpen: () => {}, onHalt },
        this.#wishAfter(old, others),
      );
      if (this.#isOver) return await successor.kill();
      this.#successor = successor;
      let logAtMs = scheduler.monotonicMs() + PROGRESS_MS;
      while (!this.#isOver && successor.driver?.isEstablished !== true) {
        await pause(scheduler, ESTABLISHED_POLL_MS);
        if (scheduler.monotonicMs() < logAtMs) continue;
        logAtMs = scheduler.monotonicMs() + 10 * PROGRESS_MS;
        sink.say('info', `serves alone while it waits for ${successor.waitsFor ?? 'its peers'}`);
      }
      if (!this.#isOver) await successor.close();
      if (!this.#isOver) await this.#switchOver();
    } catch (error) {
      onHalt(fatal(error));
    }
  }

  /** Hands the stand-in's updates to the successor, and only then archives the stand-in. */
  async #switchOver(): Promise<void> {
    const { place, sink } = this.#components;
    this.#successor = null;
    const next = await place.successor().open();
    assert(next !== null, 'the successor has an identity');
    try {
      const standIn = this.#driver;
      if (this.#isOver || standIn === null) return;
      this.#driver = null;
      sink.say('info', 'switches to its new identity, which has caught up');
      await standIn.handOverTo(next.journal);
    } finally {
      await next.journal.close();
    }
    if (!this.#isOver) await this.#serve(await place.promote());
  }

  async #join({ addresses = [], takeOver = [], ...wish }: JoinWish): Promise<void> {
    const { name, cluster } = this.#init;
    const listed = cluster.listed.filter((each) => each.name !== name).map((each) => each.address);
    const seeds = new AddressBook(cluster.seeds, [...listed, ...addresses]);
    const download = new SnapshotDownload(() => this.#components.place.newSpool());
    const restored = this.#restored;
    this.#restored = null;
    // The launcher that drew the cluster's id starts all replicas on one restored folder.
    if (restored !== null && cluster.clusterId === null)
      this.#components.sink.say('warn', describeJoinWithBackup(restored));
    const initialHash = wish.initialHash ?? restored?.stateHash ?? null;
    try {
      this.#joiner = new Joiner({
        ...this.#asker,
        seeds,
        download,
        isPatient: false,
        ...wish,
        initialHash,
      });
      const joined = await this.#joiner.join();
      if (joined === null || this.#isOver) return;
      this.#joiner = null;
      const snapshot = withProgress(joined.snapshot, this.#progressOf('storing the snapshot'));
      const residence = await makeJoinedIdentity(
        this.#components,
        { ...joined, snapshot },
        takeOver,
      );
      download.close();
      const memberId = memberIdOf(name, residence.identity.nonce);
      this.#components.sink.say(
        'info',
        `begins as ${memberId} with the snapshot of ${joined.hello.name}`,
      );
      await this.#serve(residence);
    } catch (error) {
      this.#halt(fatal(withRestoreRemedy(error, restored)));
    } finally {
      download.close();
    }
  }

  /** Reports a copy of the state to health checks and the log, and aborts the copy when the process stops. */
  #progressOf(step: string): OnProgress {
    const { scheduler, sink } = this.#components;
    let loggedAtMs = scheduler.monotonicMs();
    return (words) => {
      if (scheduler.monotonicMs() - loggedAtMs < PROGRESS_MS) return;
      if (this.#isOver) throw new FatalError('this process is stopping');
      loggedAtMs = scheduler.monotonicMs();
      this.#copying = `its data (${step}, ${words})`;
      sink.say('info', `is ${step}: ${words}`);
    };
  }

  /** The components, and how this process introduces itself before it has an identity. */
  get #asker(): LifeComponents & Asker {
    const { name, cluster, branch: isBranch = false } = this.#init;
    const { replaces, clusterId } = cluster;
    return { ...this.#components, name, isBranch, replaces, clusterId, initialHash: null };
  }

  #halt(error: FatalError | HearsayError): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#joiner?.stop();
    void this.#successor?.kill();
    void this.#door.close();
    this.#init.onHalt(error);
  }
}
