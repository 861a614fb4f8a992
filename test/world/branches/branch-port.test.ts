/** What the port of a branch can operate (rules M1, M2). */

import { expect } from 'chai';
import type { Name } from '../../../src/base/ids.js';
import { IMPORT } from '../../../src/base/import-update.js';
import type { BackupClient } from '../../../src/client/api.js';
import { listFailed } from '../../../src/client/admin/failed-updates.js';
import { DISCARD } from '../../../src/wire/failed-updates.js';
import { BranchScene } from './branch-scene.js';
import { sessionNumber } from '../raw-frontend.js';

describe('the port of a branch', () => {
  let scene: BranchScene;
  let client: BackupClient;

  before(async () => {
    scene = new BranchScene({});
    await scene.world.start();
    client = (await scene.clientAt('br-1')) as BackupClient;
  });

  after(() => scene.world.close());

  it('refuses every request about another site, and needs no link for that', async () => {
    await scene.cutOff('br-1');
    const requests = {
      drain: () => client.setStatus('rm-1', 'OFFLINE'),
      retire: () => client.retire('br-2', { force: true }),
      leave: () => client.retire('br-1'),
      recover: () => client.recover({ plan: 'plan', survivors: ['rm-1'], lost: ['rm-2', 'rm-3'] }),
      backup: () => client.snapshotPart('rm-1', null),
      failed: () => client.failedUpdatesAt('rm-1', ''),
      unsettled: () => client.unsettledAt('rm-1', { action: 'discard', ids: [], from: 0 }),
      discard: () => client.update(DISCARD.name, { id: 'session-000001:1' }),
    };
    for (const [what, request] of Object.entries(requests)) {
      const { code, message } = await scene.failureOf(request());
      expect(`${code} ${message}`, what).to.match(/^REFUSED .*operates only that branch/);
    }
    scene.reconnect('br-1');
  });

  it('operates its own branch, and shows the members', async () => {
    const { world } = scene;
    await world.run(5000);
    await world.until(client.setStatus('br-1', 'OVERLOADED'));
    const { branch, members } = await world.until(client.status());
    expect([branch, ...members].map((each) => each?.status.value).join()).to.equal(
      'OVERLOADED,ACTIVE,ACTIVE,ACTIVE',
    );
    expect(await world.until(client.snapshotPart('br-1', null))).to.include({ offset: 0 });
    expect(await world.until(listFailed(client))).to.deep.equal({ updates: [], unreachable: [] });
  });

  it('is refused by a member too, if its front end passes a request on', async () => {
    const { world } = scene;
    const frontend = await world.rawFrontend('rm-1', { isAtBranch: true });
    frontend.send({ kind: 'set-status', requestId: 9, name: 'rm-1' as Name, value: 'OFFLINE' });
    const discard = { id: 'session-000001:1' };
    await world.until(frontend.update(DISCARD.name, discard, { session: sessionNumber(2) }));
    await world.until(frontend.update(IMPORT.name, { tables: [] }, { session: sessionNumber(3) }));
    const answers = frontend.received.filter((each) => 'requestId' in each);
    expect(answers.map((each) => 'code' in each && each.code)).to.deep.equal([
      'REFUSED',
      'REFUSED',
      'REFUSED',
    ]);
    expect(scene.report('rm-1')['status']).to.include({ value: 'ACTIVE' });
  });
});
