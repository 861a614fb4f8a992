/** Shared by the tests of membership changes: a cluster with workers, and operators' actions. */

import { expect } from 'chai';
import { kv } from '../../../src/services/kv/kv.js';
import { shrinks } from '../../../lab/sim/checks/liveness.js';
import type { ReplicaHost } from '../../../lab/sim/hosts/replica-host.js';
import type { WorldInit } from '../../../lab/sim/world.js';
import { Crowd, expectRest } from '../crowd.js';
import { forSeeds, World } from '../world.js';

/** The longest time for a change of membership. */
const CHANGE_MS = 20_000;
const REST_MS = 20_000;

type SceneInit = Partial<WorldInit> & {
  /** The workers require two copies of most updates. @default true */
  readonly isCareful?: boolean;
};

class MembershipScene {
  readonly world: World;
  readonly crowd: Crowd;

  constructor(world: World, seed: number, isCareful: boolean) {
    this.world = world;
    this.crowd = new Crowd(world, seed, { isCareful, workers: 4 });
  }

  becomes(what: string, isTrue: () => boolean): Promise<void> {
    return this.world.becomes(what, CHANGE_MS, isTrue, 20);
  }

  /** Starts another replica, and waits until it is a member. */
  async grow(): Promise<ReplicaHost> {
    const host = this.world.addReplica();
    await host.start();
    await this.becomes(`${host.name} to join`, () => host.isMember);
    return host;
  }

  /** Retires a replica, and waits until the change is in force. */
  async retire(host: ReplicaHost): Promise<void> {
    const { client } = this.world.newClient();
    await client.ready();
    await client.retire(host.name);
    await client.close();
  }

  /** Starts a replica, and waits until it is in sync as a new member. */
  async rejoin(host: ReplicaHost): Promise<void> {
    const { memberId } = host;
    await host.start();
    await this.becomes(
      `${host.name} to rejoin`,
      () => host.memberId !== memberId && host.isMember && host.driver?.isCounted === true,
    );
  }
}

/** Runs `test` in a new cluster for each seed. Then checks convergence, the history, and that timestamps shrink. */
export const inScenes = (
  seeds: readonly number[],
  replicas: number,
  { isCareful = true, ...init }: SceneInit,
  test: (scene: MembershipScene, seed: number) => Promise<void>,
): Promise<void> =>
  forSeeds(seeds, async (seed) => {
    const world = new World({ seed, service: kv, replicas, frontends: 2, trace: false, ...init });
    await world.start();
    const scene = new MembershipScene(world, seed, isCareful);
    await test(scene, seed);
    await expectRest(world, REST_MS);
    await scene.crowd.expectPromisesKept(20);
    expect((await world.until(shrinks(world))).problem).to.equal(null);
    await world.close();
  });
