/**
 * Scenario 7: the n-th write of a replica fails with ENOSPC. The replica stops without having reported unwritten
 * records, and returns once there is space. test/integration fills real disks.
 */

import { expect } from 'chai';
import type { ReplicaHost } from '../../../lab/sim/hosts/replica-host.js';
import { TappedTransport } from '../../../lab/sim/hosts/tapped-transport.js';
import { FatalError } from '../../../src/base/errors.js';
import { LIMITS } from '../../../src/base/limits.js';
import { DEFAULT_TUNING } from '../../../src/replica/state.js';
import type { MemoryDisk } from '../../../src/platform/journal/memory-journal.js';
import { VectorTimestamp } from '../../../src/timestamp/vector-timestamp.js';
import { decodeGroup } from '../../../src/wire/journal-group.js';
import type { Message } from '../../../src/wire/messages.js';
import { Crowd, expectRest } from '../crowd.js';
import { forSeeds, startWorld, type World } from '../world.js';

const ENOSPC = 'ENOSPC: no space left on device';

/** After a restart: the connections, then two rounds of gossip. */
const REST_MS = 1000 + 2 * DEFAULT_TUNING.gossipIntervalMs;

/** A stopping replica closes its connections, so front ends ask another replica at once. */
const SERVED_MS = 500;

describe('scenario 7: a full disk', function () {
  this.timeout(60_000);

  it('stops its replica, and fails no request', async () => {
    let lostRecords = 0;
    await atWrites([1, 2, 3, 4, 5, 20], 3, async (world, crowd, write, expectStopped) => {
      const victim = world.replica(`rm-${1 + (write % 3)}`);
      world.expectsHalt = (host) => host === victim;
      // On a slow disk, the replica accepts many updates while the failing write is in progress.
      victim.diskSpeed = { leastMs: 20, spreadMs: 60 };
      fillDiskAt(victim, write);
      await world.until(crowd.work(2000));
      expectStopped(victim);
      const held = onDisk(victim);
      lostRecords += acceptedAt(world, victim).filter((made) => !made.leq(held)).length;
      for (const { outcome, calledMs, returnedMs, operation } of crowd.operations(0)) {
        const text = `${operation} ${JSON.stringify(outcome)}`;
        expect(outcome.kind, text).to.be.oneOf(['updated', 'answered']);
        if (outcome.kind === 'updated') expect(outcome.copies, text).to.equal(2);
        expect((returnedMs ?? 0) - calledMs, text).to.be.at.most(SERVED_MS);
      }
      // A start fails too, because it must store its incarnation.
      const error = await world.until(victim.start()).catch((reason: unknown) => reason);
      expect(error).to.be.instanceOf(FatalError).with.property('message').that.includes(ENOSPC);
      expectStopped(victim);
    });
    expect(lostRecords, 'records that were accepted and not written').to.be.above(3);
  });

  for (const replicas of [1, 2, 3]) {
    it(`at all ${replicas} replicas stops updates, and loses no acknowledged update`, () =>
      atWrites([1, 2, 5, 20], replicas, async (world, crowd, write, expectStopped) => {
        world.expectsHalt = () => true;
        for (const host of world.replicas) fillDiskAt(host, write);
        for (let rounds = 0; rounds < 10 && world.replicas.some(({ isUp }) => isUp); rounds++) {
          await world.until(crowd.work(400));
        }
        for (const host of world.replicas) expectStopped(host);
        const caller = await crowd.caller();
        const update = caller.update('set', { key: 'k', value: 1 }, { timeoutMs: 1000 });
        expect(await world.until(update)).to.include({ kind: 'failed', code: 'UNAVAILABLE' });
      }));
  }
});

type Test = (
  world: World,
  crowd: Crowd,
  write: number,
  expectStopped: (host: ReplicaHost) => void,
) => Promise<void>;

/** Runs `test` for each failing write, which is also the seed. Then frees the disks and checks the history. */
const atWrites = (writes: readonly number[], replicas: number, test: Test): Promise<void> =>
  forSeeds(writes, async (seed) => {
    const reported = new Map<string, VectorTimestamp>();
    const reportedBy = (name: string): VectorTimestamp =>
      reported.get(name) ?? VectorTimestamp.zero;
    const world = await startWorld({
      ...{ seed, replicas, trace: true },
      wrapTransport: (host, transport) =>
        new TappedTransport(transport, {
          onSend: (messages) => {
            for (const timestamp of messages.flatMap(reportedIn)) {
              reported.set(host, reportedBy(host).merge(timestamp));
            }
            return true;
          },
        }),
    });
    const crowd = new Crowd(world, seed, { workers: 3 });
    await test(world, crowd, seed, (host) => {
      expect(host.isUp, `${host.name} runs`).to.equal(false);
      const error = world.said.findLast((line) => line.startsWith(`error ${host.name}: `));
      expect(error).to.include('cannot write to its data directory and stops').and.include(ENOSPC);
      expect(reportedBy(host.name).missingFrom(onDisk(host))).to.deep.equal([]);
    });
    for (const host of world.replicas) {
      host.writeFault = null;
      if (!host.isUp) await world.until(host.start());
    }
    await world.run(LIMITS.reconnectMaxMs);
    await world.until(crowd.work(300));
    await expectRest(world, REST_MS);
    await crowd.expectPromisesKept(5);
    await world.close();
  });

/** Returns the timestamps in a message that report durable records. */
function reportedIn(message: Message): VectorTimestamp[] {
  if (message.kind === 'acknowledged') return [message.timestamp];
  return 'replicaTimestamp' in message ? [message.replicaTimestamp] : [];
}

/** Fails the `write`-th write at its end, and later writes at once, until `writeFault` is cleared. */
function fillDiskAt(host: ReplicaHost, write: number): void {
  const disk = diskOf(host);
  const { beforeWrite } = disk;
  let writes = 0;
  disk.beforeWrite = async () => {
    writes++;
    const isLast = writes === write;
    await beforeWrite();
    if (!isLast) return;
    host.writeFault = ENOSPC;
    throw new Error(ENOSPC);
  };
}

function diskOf({ name, disk }: ReplicaHost): MemoryDisk {
  if (disk === null) throw new Error(`${name} has no disk yet`);
  return disk;
}

/** Returns the timestamp that covers the records on a replica's disk. */
function onDisk(host: ReplicaHost): VectorTimestamp {
  return diskOf(host)
    .groups.flatMap((bytes) => decodeGroup(bytes).records)
    .reduce(
      (held, { prev, origin, seq }) => held.merge(prev.with(origin, seq)),
      VectorTimestamp.zero,
    );
}

/** Returns the timestamps of the records that a replica created, written or not. */
function acceptedAt(world: World, { name }: ReplicaHost): VectorTimestamp[] {
  return world.events.flatMap(({ host, event, after }) =>
    host === name && event.startsWith('accepted ')
      ? [VectorTimestamp.of(Object.entries(after ?? {}) as [])]
      : [],
  );
}
