/** A lost update may end differently when it is sent again (rules A29, A50). */

import { expect } from 'chai';
import { z } from 'zod';
import type { MemoryDevice } from '../../lab/sim/hosts/memory-log.js';
import { backUp } from '../../lab/sim/scenarios/restore.js';
import type { SessionId } from '../../src/base/ids.js';
import { defineService } from '../../src/index.js';
import type { Store } from '../../src/offline/api.js';
import { readEntry, stateOf, summaryText } from '../../src/offline/log/format.js';
import { emptyStore, type Entry, type StoreState } from '../../src/offline/log/state.js';
import { stepStore } from '../../src/offline/log/step.js';
import { DAY_MS, Scene } from './scene.js';

const tables = { tickets: { key: { id: z.string() }, columns: { code: z.int() } } };
let codes = 0;

const issue = {
  args: z.object({ id: z.string() }),
  lookup: { found: z.object({ code: z.int() }), look: async () => ({ code: ++codes }) },
  apply: () => {},
};

const service = defineService({
  name: 'tickets',
  tables,
  queries: {},
  updates: {
    causal: { ...issue, ordering: 'causal' },
    forced: { ...issue, ordering: 'forced' },
    sell: {
      ordering: 'forced',
      args: z.object({}),
      apply(db, _, { id }) {
        const code = db.all('SELECT 1 FROM tickets').length + 1;
        db.put('tickets', { id, code });
        return code;
      },
    },
    print: { ordering: 'causal', args: z.object({}), apply: () => {} },
  },
});

/** Loses an update and its dependant by a restore, and returns the outcomes of their retries. */
async function retried(operation: string, laterMs: number, isOvertaken = false): Promise<string[]> {
  const options = { optimistic: {} };
  const args = operation === 'sell' ? {} : { id: 'a' };
  const outcomes: string[] = [];
  let device: MemoryDevice;
  let restored = {};
  await Scene.play(
    async (scene) => {
      const backup = await backUp(scene.world);
      const store = (await scene.open({ options })).store as unknown as Store;
      const dependsOn = await store.update(operation, args);
      await store.outcome(await store.update('print', {}, { dependsOn }));
      device = scene.device;
      restored = { ...backup, wallStartMs: scene.world.scheduler.wallMs() + laterMs };
    },
    { service, replicas: 1, frontends: 1 },
  );
  await Scene.play(
    async (scene) => {
      if (isOvertaken) await (await scene.client()).update('sell', {});
      const { store } = await scene.open({ device, options });
      await scene.becomes('the list', () => store.status.get().failed.length === 2);
      for (const { id } of store.status.get().failed) {
        const outcome = await store.outcome((await store.retry(id)) as string);
        outcomes.push(outcome.outcome === 'done' ? 'done' : outcome.message);
      }
    },
    { ...restored, service, seed: 2 },
  );
  return outcomes;
}

describe('a lost update that is retried', function () {
  this.timeout(60_000);

  it('lets its dependant pass only with its first result', async () => {
    expect(await retried('sell', 60_000)).to.deep.equal(['done', 'done']);
    const [sale, dependant] = await retried('sell', 60_000, true);
    expect(sale).to.equal('done');
    expect(dependant).to.include('another result');
  });

  for (const ordering of ['causal', 'forced'])
    it(`runs its lookup again after days, if it is ${ordering}`, async () => {
      const [issued, dependant] = await retried(ordering, 2 * DAY_MS);
      expect(issued).to.equal('done');
      expect(dependant).to.include('another result');
    });
});

describe('an update that is sent again after the loss of its disk', () => {
  const session = 'session-1' as SessionId;
  const step = (state: StoreState, entry: Entry) => stepStore(state, entry, 1, (_, value) => value);

  function send(state: StoreState, n: number, result: number): void {
    const [era, claim] = [state.era, state.claims + 1];
    const body = { stamp: { physicalMs: n * 3_600_000, logical: 0 } };
    step(state, { kind: 'claim', era, claim, updates: [{ n, body }] });
    step(state, { kind: 'report', era, claim, attempts: [{ kind: 'done', n, result, copies: 1 }] });
  }

  for (const count of [2, 300])
    for (const result of [1, 2])
      it(`${result === 1 ? 'spares' : 'marks'} its dependant for the result ${result}, among ${count} updates`, () => {
        let state = emptyStore();
        step(state, { kind: 'open', session });
        for (let n = 1; n <= count; n++) {
          const dependsOn = n === 2 ? `${session}:1` : null;
          step(state, {
            kind: 'queue',
            reads: 8,
            operation: 'sell',
            args: {},
            timeMs: 0,
            dependsOn,
          });
          send(state, n, n);
        }
        step(state, { kind: 'resend', era: 0, lost: [1, 2], runs: [] });
        state = stateOf(readEntry(summaryText(state)) as never);
        send(state, 1, result);
        expect(state.pending.map((each) => each.usesLostResult === true)).to.deep.equal([
          result !== 1,
        ]);
      });
});
