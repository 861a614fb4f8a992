/**
 * The life cycle of a replica process. One port (front-door.ts) and one data directory outlive its identities.
 *
 * - With data, the process serves them (`#resume`).
 * - Without data, it founds a cluster or joins one (`#startEmpty`; join.ts lists the steps of a join).
 * - When its identity ends, it archives the data and joins again. The new identity resubmits the updates that only
 *   the old one had (`#renew`; rules D7, E).
 * - If its site needs it, it serves on while a second life catches up. So does a replica with damaged files, if it can
 *   (`#findWayBack`, way-back.ts; rules D12, L).
 * - If it has founded a second cluster by mistake, it gives that cluster up (`#onStranger`; rule C1).
 */

import { assert } from '../../../base/assert.js';
import { type OnProgress, withProgress } from '../../../base/byte-source.js';
import { type Damage, fatal, FatalError, HearsayError, thrownText } from '../../../base/errors.js';
import { isContinued, memberIdOf, type Name } from '../../../base/ids.js';
import { expectFoundable, objectionToFounding } from '../../../engine/contract/founding.js';
import type { LogRecord } from '../../../log/record.js';
import type { FormerState } from '../../../platform/ports/database.js';
import type { Identity, Residence } from '../../../platform/ports/replica-place.js';
import { AddressBook } from '../../../platform/runtime/address-book.js';
import type { Hello } from '../../../wire/messages.js';
import { anonymous, askAll, type Asker } from '../../shared/ask.js';
import { givenClusterId, isForming } from '../../shared/handshake.js';
import {
  clusterMissing,
  type FirstCluster,
  isMissed,
  isRestoredBeside,
  Lookout,
} from '../../shared/which-cluster.js';
import type { Cause, IdentityEnd, ReplicaCluster } from '../components.js';
import { ReplicaDriver } from '../driver.js';
import type { LifeComponents, LifeInit, RestoredBackup, WantedCluster } from './components.js';
import { FrontDoor } from './front-door.js';
import { expectSuitable, makeFirstIdentity, makeJoinedIdentity } from './identity.js';
import { Joiner, type JoinInit } from './join.js';
import { readDonor } from '../succession/rebuild.js';
import { type Predecessor, predecessorInFiles } from '../succession/heritage.js';
import type { LastReturn } from '../succession/last-return.js';
import {
  type MisfitNote,
  newNote,
  noteDamagedValue,
  readNote,
  writeNote,
} from '../succession/misfit-note.js';
import { hasUpdates, RESUBMIT } from '../succession/stored-updates.js';
import {
  describeFirstCluster,
  giveUpSecond,
  resolveSecondCluster,
} from '../succession/second-cluster.js';
import {
  describeJoinWithBackup,
  describeNoRefill,
  describeOldCluster,
  describeRefill,
  describeRestored,
  withRestoreRemedy,
} from './restored-start.js';
import { ImportCheck } from './import-check.js';
import { SnapshotDownload } from './snapshot-download.js';
import { beginStart } from './start.js';
import { asksForRefill, WayBack } from './way-back.js';

export type { LifeComponents, LifeInit, WantedCluster } from './components.js';

/** How one join differs from the settings of the process. */
type JoinWish = Partial<
  Pick<JoinInit, 'initialHash' | 'replaces' | 'clusterId' | 'isPatient' | 'donor' | 'importCheck'>
> & {
  /** Known addresses of members, tried before the seeds. */
  readonly addresses?: readonly string[];
  /** Updates that only the previous identity had. */
  readonly takeOver?: readonly LogRecord[];
  readonly lastReturn?: LastReturn | undefined;
};

/** Time between two log lines about a long copy of the state. */
const PROGRESS_MS = 3000;

const NO_ADDRESS =
  'knows no other member: restart it with --join and the address of a member; ' +
  'if there is none, move its data directory away and restore a backup ("hearsay help restore")';

export class ReplicaLife {
  readonly #components: LifeComponents;
  readonly #init: LifeInit;
  readonly #door: FrontDoor;
  #driver: ReplicaDriver | null = null;
  #joiner: Joiner | null = null;
  /** Set while a successor joins beside this identity. */
  #wayBack: WayBack | null = null;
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
      return (
        this.#joiner?.waitsFor ??
        this.#lookout?.waitsFor ??
        this.#copying ??
        this.#wayBack?.waitsFor ??
        'its data'
      );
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
    await this.#finish((driver) => driver.kill(), true);
  }

  async #finish(end: (driver: ReplicaDriver) => Promise<void>, isKill = false): Promise<void> {
    this.#isOver = true;
    this.#joiner?.stop();
    this.#lookout?.stop();
    const wayBack = this.#wayBack?.stop((successor) =>
      isKill ? successor.kill() : successor.close(),
    );
    await Promise.all([this.#driver && end(this.#driver), wayBack]);
    await this.#door.close();
    await this.#components.place.release();
  }

  async #resume(residence: Residence): Promise<void> {
    if (
      this.#returning !== null &&
      this.#returning.clusterId !== this.#clusterOf(residence.identity).clusterId
    ) {
      await residence.journal.close();
      return void this.#join(this.#returning);
    }
    const { place } = this.#components;
    expectSuitable(residence.identity, place.where, this.#listedId);
    (await this.#importCheck())?.expectData(residence.identity, place.where);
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
    void this.#join({ importCheck: await this.#importCheck() });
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
    const [clusterId, others] = [this.#listedId, this.#addressBook([]).addresses()];
    const importCheck = await ImportCheck.againstFormed(
      this.#init,
      this.#components,
      clusterId,
      others,
    );
    if (this.#isOver) return;
    if (importCheck !== null) return void this.#join({ importCheck, clusterId, replaces: true });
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
      void this.#join({ importCheck: await this.#importCheck(), isPatient: true });
    } else {
      if (this.#restored === null) expectFoundable(this.#components.service);
      const residence = await this.#makeFirst(clusterId ?? undefined);
      const from = this.#restored === null ? '' : ` from ${describeRestored(this.#restored)}`;
      sink.say('info', `has founded cluster ${residence.identity.clusterId}${from}`);
      await this.#serve(residence);
    }
  }

  #importCheck(): Promise<ImportCheck | null> {
    return ImportCheck.prepare(this.#init, this.#components.sink);
  }

  /** Joins the older cluster that still lists this replica as a member. */
  #rejoin({ clusterId, addresses }: FirstCluster, takeOver: readonly LogRecord[]): Promise<void> {
    return this.#join({ clusterId, addresses, takeOver, isPatient: true });
  }

  /** Handles a replica of another cluster. If that cluster lists this replica, it is the older one (rule C1). */
  async #onStranger(hello: Hello, residence: Residence): Promise<void> {
    const { cluster, name } = this.#init;
    const driver = this.#driver;
    if (this.#init.branch === true) return this.#onOtherOffice(hello, residence.identity);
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

  /** Handles another cluster at an address of this branch. */
  #onOtherOffice(hello: Hello, identity: Identity): void {
    const driver = this.#driver;
    if (hello.role !== 'replica' || driver === null || this.#returning !== null) return;
    const own = { ...identity, clusterId: this.#clusterOf(identity).clusterId };
    if (driver.hearsPrimary || !isContinued(own.clusterId, hello.cluster.clusterId)) return;
    if (asksForRefill(hello, own))
      return driver.endAsMisfit({ reason: 'restored', message: describeRefill(hello) });
    if (!this.#hasReportedOldCluster) this.#components.sink.say('error', describeNoRefill(hello));
    this.#hasReportedOldCluster = true;
  }

  #makeFirst(clusterId: string | null | undefined): Promise<Residence> {
    const { place, random, scheduler } = this.#components;
    const initial: LifeInit['initial'] = async () => {
      const state = await this.#init.initial();
      return {
        ...state,
        database: withProgress(state.database, this.#progressOf('storing the initial state')),
      };
    };
    return makeFirstIdentity(
      { ...this.#init, initial },
      { place, random, clusterId, address: this.#ownAddress, wallMs: scheduler.wallMs() },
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

  /** Closes the journal if no identity uses it, so that the next process can open it. */
  async #serve(residence: Residence): Promise<void> {
    const { journal } = residence;
    try {
      await this.#startDriver(residence);
    } catch (error) {
      const damage = error instanceof FatalError ? error.damage : null;
      if (damage === null || !(await this.#mayRejoin(residence.identity))) throw error;
      await this.#onDamage(residence, damage);
    } finally {
      if (this.#driver === null && this.#wayBack === null) await journal.close();
    }
  }

  /** Whether another replica has the state. A member's disk may be the only one, and then an operator must decide. */
  async #mayRejoin(identity: Identity): Promise<boolean> {
    const { name, branch } = this.#init;
    if (branch === true || this.#returning !== null) return true;
    const asker = anonymous(this.#components, this.#clusterOf(identity).clusterId);
    const { hellos } = await askAll(asker, this.#addressBook([]).addresses());
    return hellos.some((hello) => hello.name !== name && !isForming(hello));
  }

  /** Handles damage that keeps an identity from serving as it is (rule L3). */
  async #onDamage(residence: Residence, { what, key }: Damage): Promise<void> {
    const { journal } = residence;
    this.#components.sink.say('error', `${what}; this replica rejoins with a new identity`);
    if (this.#returning !== null) {
      // All its updates are copies of the predecessor's.
      await journal.close();
      return void this.#join(this.#returning);
    }
    if (key !== undefined) await noteDamagedValue(journal, key, what);
    if (key !== undefined && this.#init.branch === true) return this.#serve(residence);
    const note = (await readNote(journal)) ?? newNote('damaged', what);
    void this.#findWayBack(residence.identity, predecessorInFiles(residence), note, []);
  }

  /** A state on disk shows its damage only when a page is read. */
  async #onDriverHalt(error: FatalError): Promise<void> {
    const [driver, { place }] = [this.#driver, this.#components];
    const { damage } = error;
    if (damage === null || driver === null || this.#init.branch !== true) return this.#halt(error);
    this.#driver = null;
    try {
      await this.#wayBack?.stop((successor) => successor.kill());
      await driver.kill();
      const residence = this.#isOver ? null : await place.open();
      if (residence !== null) await this.#onDamage(residence, damage);
    } catch (cause) {
      this.#halt(fatal(cause));
    }
  }

  async #startDriver(residence: Residence): Promise<void> {
    // Ended while the data were made.
    if (this.#isOver) return;
    const { openDatabase, openFormerState, place, sink } = this.#components;
    const { name, onHttp: _, ...rest } = this.#init;
    const { identity, journal } = residence;
    const memberId = memberIdOf(name, identity.nonce);
    const hasStandIn = this.#returning !== null;
    const role = { memberId, isBranch: this.#init.branch === true, isSuccessor: hasStandIn };
    const start = await beginStart(residence, role, this.#components);
    /** The driver may end its identity before its start has returned. */
    let whenStarted: (() => void)[] | null = [];
    const afterStart = (run: () => void): void =>
      void (whenStarted === null ? run() : whenStarted.push(run));
    const resubmits = !hasStandIn && (await hasUpdates(journal, RESUBMIT));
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
          ...{ ...rest, name, memberId, ...start },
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
              : (cause, others) =>
                  afterStart(() => void this.#standIn(residence, start.misfit, cause, others)),
          onHalt: (error) => afterStart(() => void this.#onDriverHalt(error)),
          onEnd: (end, donor) => afterStart(() => void this.#renew(identity, end, donor)),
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
    const deferred = whenStarted;
    whenStarted = null;
    for (const run of deferred) run();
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
    { reason, records, lost, unreadable, others }: IdentityEnd,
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
        const data = where === null ? 'it leaves no files behind' : `its data are in ${where}`;
        sink.say('info', `was removed from its cluster; ${data}`);
        this.#isOver = true;
        await this.#door.close();
        return this.#init.onRemoved();
      }
    } catch (error) {
      return this.#halt(fatal(error));
    }
    const atMs = Math.floor(this.#components.scheduler.wallMs());
    const lastReturn = unreadable > 0 ? { atMs, lost: unreadable, historyFromMs: null } : undefined;
    const wish = { takeOver: records, lastReturn, donor: this.#donor };
    await this.#join({ ...this.#wishAfter(old, others), ...wish });
  }

  #wishAfter(old: Identity, others: IdentityEnd['others']): JoinWish {
    return {
      initialHash: old.initialHash,
      replaces: true,
      addresses: others.map(({ address }) => address).filter((address) => address !== ''),
      clusterId: this.#clusterOf(old).clusterId,
    };
  }

  /** A branch notes its end durably. Its disk may look healthy at the next start, and a peer may not notice either. */
  async #standIn(
    { identity, journal }: Residence,
    stored: MisfitNote | null,
    { reason, message }: Cause,
    others: IdentityEnd['others'],
  ): Promise<void> {
    const driver = this.#driver;
    const note = stored ?? newNote(reason, message, driver?.olderCopy?.confirmed);
    try {
      if (stored === null && this.#init.branch === true) await writeNote(journal, note);
    } catch (error) {
      await driver?.kill();
      return this.#halt(fatal(error));
    }
    if (driver !== null && driver === this.#driver)
      await this.#findWayBack(identity, driver.asPredecessor, note, others);
  }

  /** Runs a successor until it has the predecessor's updates, and then serves with it. */
  async #findWayBack(
    old: Identity,
    predecessor: Predecessor,
    note: MisfitNote,
    others: IdentityEnd['others'],
  ): Promise<void> {
    if (this.#isOver) return;
    const { meter: _, place, ...components } = this.#components;
    const isBranch = this.#init.branch === true;
    const wish = { ...this.#wishAfter(old, others), isPatient: isBranch };
    const wayBack = new WayBack({
      ...{ ...components, place, predecessor, note },
      memberId: memberIdOf(this.#init.name, old.nonce),
      cluster: { initialHash: old.initialHash, clusterId: this.#clusterOf(old).clusterId },
      office: isBranch ? this.#addressBook(wish.addresses ?? []) : null,
      startSuccessor: (cluster, onHalt) =>
        ReplicaLife.start(
          { ...components, place: place.successor(), transport: this.#door.transport('successor') },
          { ...this.#init, onOpen: () => {}, onHalt },
          { ...wish, ...cluster },
        ),
      onSwitch: () => void (this.#driver = null),
    });
    this.#wayBack = wayBack;
    try {
      const outcome = await wayBack.run();
      if (outcome === 'stopped' || this.#isOver) return;
      this.#wayBack = null;
      const residence = await (outcome === 'complete' ? place.promote() : place.open());
      if (residence !== null) await this.#serve(residence);
    } catch (error) {
      void this.#driver?.kill();
      this.#halt(fatal(error));
    }
  }

  /** The seeds, the other founders, and further addresses. */
  #addressBook(addresses: readonly string[]): AddressBook {
    const { name, cluster } = this.#init;
    const listed = cluster.listed.filter((each) => each.name !== name).map((each) => each.address);
    return new AddressBook(cluster.seeds, [...listed, ...addresses]);
  }

  async #join({ addresses = [], takeOver = [], lastReturn, ...wish }: JoinWish): Promise<void> {
    const { name, cluster } = this.#init;
    const seeds = this.#addressBook(addresses);
    const download = new SnapshotDownload(() => this.#components.place.newSpool('download'));
    const restored = this.#restored;
    this.#restored = null;
    // The launcher that drew the cluster's id starts all replicas on one restored folder.
    if (restored !== null && cluster.clusterId === null)
      this.#components.sink.say('warn', describeJoinWithBackup(restored));
    const initialHash = wish.initialHash ?? restored?.stateHash ?? null;
    try {
      if (cluster.seeds === null && seeds.addresses().length === 0)
        throw new FatalError(`${name} must rejoin its cluster, but ${NO_ADDRESS}`);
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
        lastReturn,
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
    void this.#wayBack?.stop((successor) => successor.kill());
    void this.#door.close();
    this.#init.onHalt(error);
  }
}
