/** The event log shows a start, an election or a membership change in a line or two. */

import { expect } from 'chai';
import { logLineOf } from '../../../../src/tools/terminal/log/log-pane.js';
import { update } from '../../../../src/tools/terminal/update.js';
import type { Client } from '../../../../src/client/api.js';
import type { TraceEvent } from '../../../../src/wire/messages.js';
import { startWorld, type World } from '../../../world/world.js';
import { screenOf, startState } from '../support.js';

describe('the event log of a cluster that changes', () => {
  let world: World;
  let client: Client;
  let events: TraceEvent[];

  async function watch(): Promise<void> {
    events = [];
    client = await world.client(['fe-1']);
    client.watch((event) => events.push(event));
    await world.run(10_000);
  }

  beforeEach(async () => {
    world = await startWorld({ replicas: 4, trace: true });
    await watch();
  });

  afterEach(() => world.close());

  /** The lines of the pane, without times and hosts. */
  function pane(): string[] {
    const lines = events.map(logLineOf);
    const { state } = update(startState({ columns: 120, rows: 50 }), { kind: 'logged', lines });
    const [, inside = ''] = /gossip and timestamps.*\n([^└]*)/.exec(screenOf(state)) ?? [];
    return inside
      .split('\n')
      .map((line) =>
        line
          .slice(1, -1)
          .replace(/^ [\d:.]+ \S+ +/, '')
          .trim(),
      )
      .filter((line) => line !== '');
  }

  it('reports a branch that joins once, and no branch as gone', async () => {
    await world.close();
    world = await startWorld({ replicas: 3, branches: 1, serves: true, trace: true });
    await watch();
    await world.until(world.addBranch().start());
    await world.run(10_000);
    expect(pane().join('\n')).to.include('br-2 joined; ').and.not.to.include('left');
  });

  /** The lines after the cluster's start, without the hints. */
  const news = (): string[] =>
    pane().filter((line) => !/^(?:cluster started|Send|Each)/.test(line));

  it('opens on one line and a hint, in a new cluster and in a restarted one', async () => {
    const opening =
      /^cluster started: rm-1 rm-2 rm-3 rm-4; primary rm-\d\nSend an update .*\nEach .*$/;
    expect(events.length).to.be.above(100);
    expect(pane().join('\n')).to.match(opening);
    const replicas = ['rm-1', 'rm-2', 'rm-3', 'rm-4'];
    await world.until(client.close());
    for (const name of ['fe-1', 'fe-2']) world.crashFrontend(name);
    for (const name of replicas) await world.until(world.crash(name));
    await world.until(Promise.all(replicas.map((name) => world.startReplica(name))));
    for (const name of ['fe-1', 'fe-2']) await world.until(world.startFrontend(name));
    await watch();
    expect(pane().join('\n')).to.match(opening);
  });

  it('shows a replica that joins and leaves', async () => {
    await world.until(world.addReplica().start());
    await world.run(10_000);
    expect(news()).to.deep.equal(['rm-5 joined; epoch 5: rm-1 rm-2 rm-3 rm-4 rm-5']);
    await world.until(client.retire('rm-5'));
    await world.run(3000);
    expect(news()[1]).to.equal('rm-5 left; epoch 6: rm-1 rm-2 rm-3 rm-4');
    expect(news().length).to.be.at.most(3);
  });

  it('shows the loss of the primary, and its successor', async () => {
    await world.until(world.crash('rm-1'));
    await world.run(15_000);
    expect(news()).to.have.length(2);
    expect(news()[0]).to.equal('rm-1 disconnected from fe-1 fe-2 rm-2 rm-3 rm-4');
    expect(news()[1]).to.match(/^rm-[234] is primary \(view \d+\)$/);
  });

  it("shows another front end's update with its latency, in place of the hint", async () => {
    const other = await world.client(['fe-2']);
    await world.until(other.update('set', { key: 'a', value: 1 }));
    await world.run(1000);
    expect(pane()).to.have.length(6);
    for (const step of pane().slice(2)) expect(step).to.match(/gossip ← rm-.* rm-\d:0→1/);
    expect(pane()[1]).to.match(/^set \S+ → rm-\d rm-\d, then rm-\d rm-\d; done in \d+ ms$/);
  });
});
