/** Creates a new identity from a member's snapshot, with what the previous identity has left to it (rules C1, D7). */

import { withProgress } from '../../../base/byte-source.js';
import { FatalError } from '../../../base/errors.js';
import { memberIdOf } from '../../../base/ids.js';
import type { Beginning, Identity, OpenStorage } from '../../../platform/ports/replica-storage.js';
import type { MemberAddress } from '../../../wire/messages.js';
import type { RestoredBackup } from './components.js';
import type { LifecycleContext } from './context.js';
import { makeJoinedIdentity } from './identity.js';
import { Joiner, type JoinInit } from './join.js';
import { describeJoinWithBackup, withRestoreRemedy } from './restored-start.js';
import { SnapshotDownload } from './snapshot-download.js';

/** How one join differs from the settings of the process. */
export interface JoinWish
  extends Partial<
    Pick<JoinInit, 'initialHash' | 'replaces' | 'clusterId' | 'isPatient' | 'donor' | 'importCheck'>
  > {
  /** Known addresses of members, besides the seeds. */
  readonly addresses?: readonly string[];
  /** The first metadata of the new journal. */
  readonly inheritance?: Beginning['metadata'];
  /** The backup in `--data`. The cluster must have begun with that backup. */
  readonly restored?: RestoredBackup | null;
}

/** Asks for the place of an identity that is over, in the same cluster. */
export const wishAfter = (
  context: LifecycleContext,
  old: Identity,
  others: readonly MemberAddress[],
): JoinWish => ({
  initialHash: old.initialHash,
  replaces: true,
  addresses: others.map(({ address }) => address),
  clusterId: context.clusterIdOf(old),
});

const NO_ADDRESS =
  'knows no other member: restart it with --join and the address of a member; ' +
  'if there is none, move its data directory away and restore a backup ("hearsay help restore")';

export class Joining {
  readonly wish: JoinWish;
  readonly #context: LifecycleContext;
  /** Set until the snapshot has arrived. */
  #joiner: Joiner | null = null;

  constructor(context: LifecycleContext, wish: JoinWish) {
    this.#context = context;
    this.wish = wish;
  }

  get waitsFor(): string | null {
    return this.#joiner?.waitsFor ?? null;
  }

  /** Whether this process has never belonged to a cluster, and has no snapshot yet. */
  get hasNoCluster(): boolean {
    return this.wish.clusterId === undefined && this.#joiner !== null;
  }

  stop(): void {
    this.#joiner?.stop();
  }

  /** Resolves with the new identity, or with null after a stop. Rejects with FatalError or HearsayError. */
  async run(): Promise<OpenStorage | null> {
    const context = this.#context;
    const { components, init } = context;
    const { addresses, inheritance = [], restored = null, ...wish } = this.wish;
    const seeds = context.addressBook(addresses);
    if (init.cluster.seeds === null && seeds.addresses().length === 0)
      throw new FatalError(`${init.name} must rejoin its cluster, but ${NO_ADDRESS}`);
    // The launcher that drew the cluster's id starts all replicas on one restored folder.
    if (restored !== null && init.cluster.clusterId === null)
      components.sink.say('warn', describeJoinWithBackup(restored));
    const initialHash = wish.initialHash ?? restored?.stateHash ?? null;
    const download = new SnapshotDownload(() => components.storage.newSpool('download'));
    try {
      const settings = { ...context.asker, isPatient: false, ...wish };
      const isOwn = (address: string): boolean => context.isOwn(address);
      this.#joiner = new Joiner({ ...settings, seeds, isOwn, download, initialHash });
      const joined = await this.#joiner.join();
      this.#joiner = null;
      if (joined === null || context.isStopped) return null;
      const snapshot = withProgress(joined.snapshot, context.progressOf('storing the snapshot'));
      const openStorage = await makeJoinedIdentity(
        components,
        { ...joined, snapshot },
        inheritance,
      );
      const memberId = memberIdOf(init.name, openStorage.identity.nonce);
      components.sink.say(
        'info',
        `begins as ${memberId} with the snapshot of ${joined.hello.name}`,
      );
      return openStorage;
    } catch (error) {
      throw withRestoreRemedy(error, restored);
    } finally {
      download.close();
    }
  }
}
