/** Shared by the tests of forced updates: a cluster with a primary, a history, frame filters and the final checks. */

import { expect } from 'chai';
import { checkHistory } from '../../../lab/check/check-history.js';
import type { ClientOptions } from '../../../src/client/api.js';
import { ForcedLog } from '../../../src/log/forced-log.js';
import { makeComponents } from '../../../lab/sim/components.js';
import { CONVERGENCE_MS } from '../../../lab/sim/checks/liveness.js';
import type { SimulatedService } from '../../../lab/sim/play.js';
import { HistoryRecorder } from '../../../lab/sim/checks/recorder.js';
import type { ReplicaHost } from '../../../lab/sim/hosts/replica-host.js';
import type { WorldInit } from '../../../lab/sim/world.js';
import { decodeGroup } from '../../../src/wire/journal-group.js';
import type { ForcedAnswered } from '../../../src/wire/messages/forced.js';
import type { Message } from '../../../src/wire/messages.js';
import { between, type Caller, cut, expectRest, mend } from '../crowd.js';
import type { RawFrontend } from '../raw-frontend.js';
import { TappedTransport } from '../../../lab/sim/hosts/tapped-transport.js';
import { forSeeds, World } from '../world.js';

/** From a fault until a primary serves again: suspicion, two rounds of votes and the first entry. */
export const FAILOVER_MS = 10_000;

type SceneInit = Pick<WorldInit, 'seed' | 'replicas'> &
  Partial<Pick<WorldInit, 'frontends' | 'tuning' | 'snapshotEvery'>> & {
    /** @default kv */
    readonly service?: 'kv' | 'hungry';
  };

/** Returns false to drop a replica's frame. */
type FrameFilter = (host: string, messages: readonly Message[]) => boolean;

/** Defining the services takes longer than most scenes, so all scenes share them. */
let components: ReturnType<typeof makeComponents> | undefined;

export class ForcedScene {
  readonly world: World;
  readonly recorder: HistoryRecorder;
  onSend: FrameFilter = () => true;
  onReceive: FrameFilter = () => true;

  /** Starts a cluster and waits for its primary. */
  static async open(init: SceneInit): Promise<ForcedScene> {
    const name = init.service ?? 'kv';
    const { [name]: simulated } = (await (components ??= makeComponents())).services;
    const scene = new ForcedScene({ ...init, service: name }, simulated);
    await scene.world.start();
    await scene.waitFor('a first primary', FAILOVER_MS, () => scene.primaries.length === 1);
    return scene;
  }

  private constructor(
    { service: name, ...init }: SceneInit & { readonly service: 'kv' | 'hungry' },
    { service, initialState, outside }: SimulatedService,
  ) {
    this.world = new World({
      frontends: 2,
      ...init,
      service,
      initialState,
      ...(outside === undefined ? {} : { outside }),
      wrapTransport: (host, transport) =>
        host.startsWith('rm-')
          ? new TappedTransport(transport, {
              onSend: (messages) => this.onSend(host, messages),
              onReceive: (messages) => this.onReceive(host, messages),
            })
          : transport,
    });
    this.recorder = new HistoryRecorder(name, () => this.world.scheduler.monotonicMs());
  }

  /** The replicas that act as the primary. */
  get primaries(): readonly ReplicaHost[] {
    return this.world.replicas.filter(({ driver }) => driver?.report(false)['role'] === 'primary');
  }

  get primary(): ReplicaHost {
    const [only, ...others] = this.primaries;
    if (only === undefined || others.length > 0) {
      throw new Error(`there are ${this.primaries.length} primaries`);
    }
    return only;
  }

  /** All other replicas. */
  without(...away: readonly ReplicaHost[]): ReplicaHost[] {
    return this.world.replicas.filter((host) => !away.includes(host));
  }

  /** Connects a client whose requests the history records. */
  async caller(frontends: readonly string[] = [], options: ClientOptions = {}): Promise<Caller> {
    const host = this.world.newClient(frontends, options);
    await this.world.until(host.client.ready());
    return { ...this.recorder.recording(host.client, host.name), host };
  }

  waitFor(what: string, withinMs: number, isTrue: () => boolean): Promise<void> {
    return this.world.until(this.world.becomes(what, withinMs, isTrue));
  }

  /** Silently drops all frames between two groups. */
  cut(ones: readonly ReplicaHost[], others: readonly ReplicaHost[]): void {
    cut(this.world, between(namesOf(ones), namesOf(others)), null);
  }

  mend(ones: readonly ReplicaHost[], others: readonly ReplicaHost[]): void {
    mend(this.world, between(namesOf(ones), namesOf(others)));
  }

  cutOneWay(from: string, to: string): void {
    this.world.network.cut(from, to, { breakAfterMs: null });
  }

  /** Reads the forced log from a replica's disk. */
  diskLog({ disk }: ReplicaHost): ForcedLog {
    const log = new ForcedLog();
    for (const group of disk?.groups ?? []) {
      for (const transition of decodeGroup(group).transitions) log.apply(transition);
    }
    return log;
  }

  /** Kills a replica after the other events of this instant. */
  crashSoon(host: ReplicaHost): void {
    this.world.scheduler.after(0, () => void host.crash());
  }

  async bringUp(...hosts: readonly ReplicaHost[]): Promise<void> {
    for (const host of hosts) if (!host.isUp) await this.world.until(host.start());
  }

  /** Repairs all faults and checks the history. `read` must read all data that the test wrote. */
  async expectPromisesKept(read: (reader: Caller) => Promise<unknown>): Promise<void> {
    const { world, recorder } = this;
    world.network.mendAll();
    for (const host of world.replicas) {
      host.thaw();
      host.setNormalSpeed();
    }
    await this.bringUp(...world.replicas);
    await expectRest(world, CONVERGENCE_MS);
    recorder.markFinal();
    const before = recorder.operations.length;
    await world.until(read(await this.caller([], { user: 'reader' })));
    for (const { outcome } of recorder.operations.slice(before)) {
      expect(outcome).to.include({ kind: 'answered', guarantee: 'fresh' });
    }
    const { violations } = checkHistory(recorder.history({ finalHashes: world.stateHashes() }));
    expect(violations).to.deep.equal([]);
    expect(world.halted).to.deep.equal([]);
  }
}

const namesOf = (hosts: readonly ReplicaHost[]): string[] => hosts.map(({ name }) => name);

/** Runs `test` in a new scene for each seed. */
export const inScenes = (
  seeds: readonly number[],
  init: Omit<SceneInit, 'seed'>,
  test: (scene: ForcedScene) => Promise<void>,
): Promise<void> =>
  forSeeds(seeds, async (seed) => {
    const scene = await ForcedScene.open({ seed, ...init });
    await test(scene);
    await scene.world.close();
  });

/** Counts the views that have begun. */
export const viewsOf = ({ world }: ForcedScene): number =>
  world.events.filter(({ event }) => event === 'is primary').length;

/** Returns the answers to a front end's forced updates. */
export const answersTo = ({ received }: RawFrontend): ForcedAnswered[] =>
  ofKind(received, 'forced-answered');

/** The messages of one kind in a frame. */
export const ofKind = <Kind extends Message['kind']>(
  messages: readonly Message[],
  kind: Kind,
): Extract<Message, { kind: Kind }>[] =>
  messages.flatMap((message) =>
    message.kind === kind ? [message as Extract<Message, { kind: Kind }>] : [],
  );
