/**
 * The life of a replica's process: it opens its data, or founds a cluster, or joins one; and when its
 * identity is over it puts the data away, joins again as another member, and gives that one what only the
 * old one had (rules D7, E). It never gives up because nobody is there yet, and it founds no second
 * cluster beside one that misses it (C1).
 *
 * For a simulator: a host has one `MemoryPlace` for all lives of its process, and each start of the
 * process is one `ReplicaLife.start` with the host's scheduler, random, network and sink. `start` resolves
 * when the replica serves, or waits for others to join; it rejects where a real process would end with a
 * status. `driver` is the replica that runs now, or null. A crash: end the disk's life (`place.disk`), and
 * call `kill`.
 */

import { fatal, type FatalError, HearsayError } from '../../../base/errors.js';
import { memberIdOf, type Name, originOf } from '../../../base/ids.js';
import type { UpdateBody } from '../../../log/record.js';
import type { Beginning, Identity, Residence } from '../../../ports/replica-place.js';
import type { Hello } from '../../../wire/messages.js';
import { damageWords } from '../disk/recovery.js';
import type { IdentityEnd, ReplicaCluster, Seeds } from '../replica-components.js';
import { ReplicaDriver } from '../replica-driver.js';
import { nextBoot } from './boot.js';
import type { LifeComponents, LifeInit, WantedCluster } from './components.js';
import { expectSuitable, makeFirstIdentity, newNonce } from './first-identity.js';
import { FrontDoor } from './front-door.js';
import { Joiner, type JoinWish, NO_SEEDS, seedsBeside } from './join.js';
import { isMissed, Lookout } from './lookout.js';
import { readDonor } from './rebuild.js';
import { encodeUpdates, readUpdates, RESUBMIT } from './resubmission.js';
import {
  clusterMissing,
  decidedAgainst,
  type FirstCluster,
  giveUpSecond,
  missedWords,
} from './second-cluster.js';

export type { LifeCluster, LifeComponents, LifeInit } from './components.js';

export class ReplicaLife {
  readonly #components: LifeComponents;
  readonly #init: LifeInit;
  readonly #door: FrontDoor;
  #driver: ReplicaDriver | null = null;
  #joiner: Joiner | null = null;
  /** While it looks whether it has to found a cluster; else null. */
  #lookout: Lookout | null = null;
  /** Taken over from the identity before, and not yet in this one's log. */
  #takenOver: readonly UpdateBody[] = [];
  /** The member that the present identity was rebuilt from; null if any member could give the snapshot. */
  #donor: Name | null = null;
  /** True while it asks whether another cluster really misses it: once at a time, however many come. */
  #asksWhoMisses = false;
  #isOver = false;

  /**
   * Rejects with FatalError where port or data cannot be used, HearsayError INVALID where the data began
   * otherwise than wanted.
   */
  static async start(components: LifeComponents, init: LifeInit): Promise<ReplicaLife> {
    const { transport, sink, place } = components;
    let life: ReplicaLife | null = null;
    const reason = (): string =>
      `${init.name} does not serve yet: it waits for ${life?.waitsFor ?? 'its start'}`;
    // Two processes that were given the same data and the same port are told of the data.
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
      life = new ReplicaLife(components, init, door);
      init.onOpen?.(life);
      await life.#begin(residence);
      return life;
    } catch (error) {
      await life?.kill();
      await residence?.journal.close();
      await place.release();
      throw error;
    }
  }

  private constructor(components: LifeComponents, init: LifeInit, door: FrontDoor) {
    this.#components = components;
    this.#init = init;
    this.#door = door;
  }

  /** `HOST:PORT` as bound. */
  get address(): string {
    return this.#door.address;
  }

  /** The replica that serves now; null while there is none. */
  get driver(): ReplicaDriver | null {
    return this.#driver;
  }

  /** In words, what it waits for before it serves as a member; null: nothing. */
  get waitsFor(): string | null {
    if (this.#driver === null)
      return this.#joiner?.waitsFor ?? this.#lookout?.waitsFor ?? 'its data';
    if (!this.#driver.isMember) return 'the primary to make it a member, once it has caught up';
    return this.#driver.waitsFor ?? (this.#driver.isCounted ? null : 'what the other members have');
  }

  /** Whether it serves, and counts: until its start is granted it may be a copy, which has to end. */
  get isOfUse(): boolean {
    return this.#driver !== null && this.#driver.isMember && this.#driver.isClaimed;
  }

  /** Ends in good order: what is in hand is answered, everything is on the disk. */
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
    if (this.#driver !== null) await end(this.#driver);
    await this.#door.close();
    await this.#components.place.release();
  }

  async #begin(residence: Residence | null): Promise<void> {
    if (residence === null) return this.#settle();
    await expectSuitable(this.#init, residence.identity, this.#components.place.where);
    const { cluster, name } = this.#init;
    const replaces = cluster.kind === 'founded' && cluster.replaces;
    const surroundings = { ...this.#components, name, replaces };
    const givenUp = await decidedAgainst(residence, surroundings, ({ clusterId, addresses }) =>
      isMissed(this.#asker(null, true, clusterId), addresses),
    );
    if (givenUp === null) return this.#serve(residence);
    void this.#join({ ...this.#wayTo(givenUp.first), takeOver: givenUp.takeOver });
  }

  /** The first identity here: a member of fixed ones, a founder, or one that joins. */
  async #settle(): Promise<void> {
    const { cluster, name } = this.#init;
    if (cluster.kind === 'fixed') return this.#serve(await this.#makeFirst(null));
    const { founds, seeds, replaces, clusterId } = cluster;
    if (founds) return this.#foundOrJoin(cluster);
    if (seeds === null) {
      const words = `${name} has no data in ${this.#components.place.where}`;
      const ways = '--init to found a cluster, or --join, --discover or --members';
      throw new HearsayError('INVALID', `${words}: give ${ways}`);
    }
    void this.#join({ initialHash: await this.#wantedHash(), replaces, seeds, clusterId });
  }

  /** A founder must know first that there is no cluster, however long nobody can tell. */
  async #foundOrJoin({ seeds, replaces, clusterId }: WantedCluster): Promise<void> {
    const { sink } = this.#components;
    const asker = this.#asker(null, replaces, clusterId);
    const lookout = new Lookout({ asker, seeds, listens: clusterId === null });
    this.#lookout = lookout;
    sink.say('info', `has no data: before it founds a cluster it looks ${lookout.how}`);
    const isThere = await lookout.findsCluster();
    this.#lookout = null;
    if (this.#isOver) return;
    const { first } = lookout;
    if (first !== null) {
      sink.say('warn', `founds no cluster: ${missedWords(this.#init.name, first)}`);
      void this.#join(this.#wayTo(first));
    } else if (isThere) {
      const initialHash = await this.#wantedHash();
      void this.#join({
        initialHash,
        replaces,
        seeds: seeds ?? NO_SEEDS,
        clusterId,
        isPatient: true,
      });
    } else {
      const residence = await this.#makeFirst(clusterId ?? undefined);
      sink.say('info', `has founded cluster ${residence.identity.clusterId}`);
      await this.#serve(residence);
    }
  }

  /** Of the state that a cluster to join must have begun with; null: any. */
  async #wantedHash(): Promise<string | null> {
    return this.#init.expectsInitial ? (await this.#init.initial()).stateHash : null;
  }

  /** How to join the cluster that misses this replica. */
  #wayTo({ clusterId, addresses }: FirstCluster): JoinWish {
    const { cluster } = this.#init;
    const replaces = cluster.kind === 'founded' && cluster.replaces;
    const way = { replaces, seeds: this.#seedsWith(addresses), clusterId };
    return { ...way, initialHash: null, isPatient: true };
  }

  /** A replica of another cluster came. If that one misses this replica, it was there first (rule C1). */
  async #onStranger(hello: Hello, residence: Residence): Promise<void> {
    const { cluster, name } = this.#init;
    const driver = this.#driver;
    // The launcher that drew the id of this cluster knows that it is the right one.
    if (driver === null || cluster.kind === 'fixed' || cluster.clusterId !== null) return;
    const first = clusterMissing(name, this.#components.service.name, hello);
    if (first === null || driver.written === null || this.#asksWhoMisses) return;
    this.#asksWhoMisses = true;
    const asker = this.#asker(null, true, first.clusterId);
    const isStillMissed = await isMissed(asker, first.addresses, [hello]);
    this.#asksWhoMisses = false;
    const { written } = driver;
    if (!isStillMissed || written === null || this.#driver !== driver || this.#isOver) return;
    this.#driver = null;
    try {
      const surroundings = { ...this.#components, ...cluster, name };
      const takeOver = await giveUpSecond(driver, written, first, residence, surroundings);
      if (!this.#isOver) await this.#join({ ...this.#wayTo(first), takeOver });
    } catch (error) {
      this.#halt(fatal(error));
    }
  }

  #makeFirst(clusterId: string | null | undefined): Promise<Residence> {
    const { place, random } = this.#components;
    return makeFirstIdentity(this.#init, { place, random, clusterId, address: this.#ownAddress });
  }

  get #ownAddress(): string {
    return this.#init.advertise ?? this.#door.address;
  }

  /** Whatever ends it before it serves, the next process can open its data. */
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
    const { random, openDatabase, place, sink } = this.#components;
    const { name, onHttp: _, ...rest } = this.#init;
    const { identity, journal } = residence;
    if (journal.damage !== null) sink.say('error', damageWords(journal.damage));
    const boot = await nextBoot(journal, random);
    const memberId = memberIdOf(name, identity.nonce);
    this.#takenOver = await readUpdates(journal);
    const rebuildsFrom = await readDonor(journal);
    const database = await openDatabase(memberId);
    if (this.#isOver) return database.close();
    try {
      this.#driver = await ReplicaDriver.start(
        { ...this.#components, transport: this.#door.transport(), journal, database },
        {
          ...{ ...rest, name, memberId, boot },
          origin: originOf(memberId, boot.nonce),
          cluster: this.#clusterOf(identity),
          initialHash: identity.initialHash,
          advertise: this.#ownAddress,
          rebuildsFrom,
          resubmit: this.#takenOver,
          onResubmitted: () => void this.#onResubmitted(residence),
          onUnsettled: async (bodies) => {
            const where = await place.keep('unsettled', bodies);
            const what = `${bodies.length} updates that ${name} alone had are too old to be executed`;
            sink.say('error', `${what}: they are in ${where}`);
          },
          onHalt: (error) => this.#halt(error),
          onEnd: (end, donor) => void this.#renew(identity, end, donor),
          // Later: this one may end by it, and has the caller in hand.
          onStranger: (hello) =>
            this.#components.scheduler.soon(() => void this.#onStranger(hello, residence)),
        },
      );
    } catch (error) {
      database.close();
      throw error;
    }
    // Ended while it started.
    if (this.#isOver) await this.#driver.kill();
  }

  #clusterOf({ clusterId, generation }: Identity): ReplicaCluster {
    const { cluster } = this.#init;
    if (cluster.kind === 'fixed' || clusterId === null) {
      return { kind: 'fixed', members: cluster.kind === 'fixed' ? cluster.members : [] };
    }
    return { kind: 'founded', clusterId, generation, seeds: cluster.seeds ?? NO_SEEDS };
  }

  async #onResubmitted({ journal }: Residence): Promise<void> {
    const { length } = this.#takenOver;
    this.#takenOver = [];
    try {
      await journal.writeMeta(RESUBMIT, null);
      const what = `${length} updates of the identity before have been taken over`;
      this.#components.sink.say('info', what);
    } catch (error) {
      // A driver that has stopped meanwhile has said why; the next start takes them over once more.
      if (!this.#isOver && this.#driver !== null) this.#halt(fatal(error));
    }
  }

  /** An identity is over: its data are put away, and another one takes its place. */
  async #renew(
    old: Identity,
    { reason, bodies, lost, others }: IdentityEnd,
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
        const what = `${lost.length} forced updates were answered here, and are lost: another generation has gone on without them`;
        sink.say('error', `${what}; lost-forced.json in the directory that is put away has them`);
      }
      if (reason === 'removed' && rebuildsFrom === null) {
        const where = await place.putAway();
        sink.say('info', `was removed from its cluster; its data are in ${where}`);
        this.#isOver = true;
        await this.#door.close();
        return this.#init.onRemoved();
      }
    } catch (error) {
      return this.#halt(fatal(error));
    }
    await this.#join({
      initialHash: old.initialHash,
      replaces: true,
      seeds: this.#seedsWith(others.map(({ address }) => address)),
      clusterId: old.clusterId,
      takeOver: [...this.#takenOver, ...bodies],
      donor: this.#donor,
    });
  }

  /** Where it was told to look, and where others are known to be. */
  #seedsWith(addresses: readonly string[]): Seeds {
    const { cluster } = this.#init;
    return seedsBeside(addresses, (cluster.kind === 'founded' && cluster.seeds) || NO_SEEDS);
  }

  async #join(wish: JoinWish): Promise<void> {
    const { initialHash, replaces, seeds, clusterId, takeOver = [], isPatient = false } = wish;
    const { random, sink, place } = this.#components;
    try {
      const asker = this.#asker(initialHash, replaces, clusterId);
      this.#joiner = new Joiner({ ...asker, seeds, isPatient, donor: wish.donor ?? null });
      const joined = await this.#joiner.join();
      if (joined === null || this.#isOver) return;
      const { hello, snapshot } = joined;
      const nonce = newNonce(random);
      const memberId = memberIdOf(this.#init.name, nonce);
      const beginning: Beginning = {
        identity: {
          nonce,
          initialHash: hello.initialHash,
          clusterId: hello.cluster.clusterId,
          generation: hello.cluster.generation,
        },
        snapshot,
        metadata: new Map(
          takeOver.length === 0
            ? []
            : [[RESUBMIT, encodeUpdates(takeOver, originOf(memberId, 'before'))]],
        ),
      };
      const residence = await place.begin(beginning);
      sink.say('info', `begins as ${memberId} with the snapshot of ${hello.name}`);
      this.#joiner = null;
      await this.#serve(residence);
    } catch (error) {
      this.#halt(fatal(error));
    }
  }

  #asker(initialHash: string | null, replaces: boolean, clusterId: string | null) {
    const { transport, scheduler, service } = this.#components;
    const { name } = this.#init;
    return { transport, scheduler, service, name, initialHash, replaces, clusterId };
  }

  #halt(error: FatalError | HearsayError): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#joiner?.stop();
    void this.#door.close();
    this.#init.onHalt(error);
  }
}
