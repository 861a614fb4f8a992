/** Enrolling and revoking branches (rules M3, M6). */

import { expect } from 'chai';
import type { Name } from '../../../src/base/ids.js';
import type { BranchReport } from '../../../src/base/peer-lag.js';
import type { BackupClient } from '../../../src/client/api.js';
import { BranchScene } from './branch-scene.js';

const SHOP = 'br-1' as Name;
const KEY = 'A'.repeat(43);

describe('revoking a branch', () => {
  let scene: BranchScene;
  let operator: BackupClient;

  async function start(hasKey: boolean): Promise<void> {
    scene = new BranchScene({ hasKey });
    await scene.world.start();
    operator = (await scene.clientAt('rm-2')) as BackupClient;
  }

  afterEach(() => scene.world.close());

  const linkedTo = (branch: string): string[] =>
    scene.world.replicas
      .filter(({ name }) =>
        ((scene.report(name)['branches'] ?? []) as BranchReport[]).some(
          (each) => each.name === branch && each.absentSinceMs === null,
        ),
      )
      .map(({ name }) => name);

  async function revoke(): Promise<void> {
    scene.world.keys?.revoke(SHOP);
    await scene.world.until(operator.setCredential(SHOP, null));
    await scene.world.run(50);
  }

  it('closes its links at once, and no others', async () => {
    await start(true);
    await scene.await('all links', 5000, () => linkedTo(SHOP).length === 3);
    await revoke();
    expect([linkedTo(SHOP), linkedTo('br-2')]).to.deep.equal([[], ['rm-1', 'rm-2', 'rm-3']]);
  });

  it('holds through restarts, an election and a new member, and a new credential hands the updates in', async () => {
    await start(true);
    const { world } = scene;
    const [till, otherTill] = [await scene.clientAt(SHOP), await scene.clientAt('br-2')];
    await revoke();
    await world.until(operator.retire(SHOP, { force: true }));
    await scene.visit(till, 2);
    await scene.visit(otherTill);
    for (const name of ['rm-1', 'rm-2', 'rm-3']) await scene.restart(name);
    const added = world.addReplica();
    await world.until(added.start());
    await scene.await('the new member', 30_000, () => added.isMember);
    await scene.restart(SHOP);
    await world.run(15_000);
    expect(world.replicas.map(({ driver }) => driver?.credentials.get(SHOP))).to.deep.equal([
      null,
      null,
      null,
      null,
    ]);
    expect([await scene.visitsAt(SHOP), await scene.visitsAt(added.name)]).to.deep.equal([2, 1]);
    expect(world.said.join('\n')).to.match(/warn br-1: .*credential of br-1 is revoked/);

    world.keys?.issue(SHOP);
    await world.run(30_000);
    await scene.expectVisits(3);
  });

  it('also keeps out a branch that has yet to use its credential', async () => {
    await start(false);
    await scene.world.until(operator.setCredential(SHOP, KEY));
    await scene.await('all links', 5000, () => linkedTo(SHOP).length === 3);
    await revoke();
    await scene.world.run(5000);
    expect(linkedTo(SHOP)).to.deep.equal([]);
  });

  it('refuses what would lock out the wrong replica, or none', async () => {
    await start(false);
    const refusal = async (name: string, publicKey: string | null): Promise<string> =>
      (await scene.failureOf(operator.setCredential(name, publicKey))).message;
    expect(await refusal(SHOP, null)).to.include('br-1 has no credential to revoke');
    expect(await refusal('rm-1', KEY)).to.include('rm-1 is a voting member');
    await scene.world.until(operator.setCredential(SHOP, KEY));
    await scene.world.until(operator.setCredential(SHOP, KEY));
    expect(await refusal(SHOP, 'B'.repeat(43))).to.include(
      'first run: hearsay retire br-1 --revoke',
    );
  });

  it('admits a revoked key under no name, also after a new credential and a restart from snapshots', async () => {
    await start(false);
    for (const key of [KEY, null, 'B'.repeat(43), null])
      await scene.world.until(operator.setCredential(SHOP, key));
    await scene.visit(await scene.clientAt('rm-1'));
    for (const name of ['rm-1', 'rm-2', 'rm-3']) await scene.restart(name);
    await scene.world.run(5000);
    operator = (await scene.clientAt('rm-2')) as BackupClient;
    for (const name of [SHOP, 'br-9'])
      expect((await scene.failureOf(operator.setCredential(name, KEY))).message).to.include(
        'this key was revoked as the credential of br-1',
      );
  });
});
