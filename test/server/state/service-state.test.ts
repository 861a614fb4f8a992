/** What another replica may bring here: nothing that cannot be executed, and nothing in the wrong log. */

import { expect } from 'chai';
import { HearsayError } from '../../../src/base/errors.js';
import type { UpdateBody } from '../../../src/log/record.js';
import { ServiceState } from '../../../src/server/replica/state/service-state.js';
import type { StateDatabase } from '../../../src/platform/ports/database.js';
import { kv } from '../../../src/services/kv/kv.js';
import { movies } from '../../../src/services/movies/movies.js';
import type { Forward } from '../../../src/wire/messages/forced.js';
import type { Update } from '../../../src/wire/messages.js';
import { aBody, aNoOp, anUpdateEntry, aRecord, ORIGINS, session } from '../../log/support.js';
import { VectorTimestamp } from '../../../src/timestamp/vector-timestamp.js';

const [ORIGIN] = ORIGINS as [(typeof ORIGINS)[0]];

/** Checking looks at no state. */
const NO_DATA = { get: () => undefined } as unknown as StateDatabase;
const state = new ServiceState(kv, NO_DATA, { tellFault: () => {} });

const CAUSAL: UpdateBody = { ...aBody(0, 1), operation: 'set', args: { key: 'k', value: 1 } };
const FORCED: UpdateBody = { ...aBody(0, 2), operation: 'put', args: { key: 'k', value: 1 } };

const record = (body: UpdateBody) => aRecord(ORIGIN, 3, body);
const entry = (body: UpdateBody) => anUpdateEntry(7, { body });

/** The message of the HearsayError INVALID that is thrown. */
function refusalOf(check: () => void): string {
  try {
    check();
  } catch (error) {
    expect(error).to.be.instanceOf(HearsayError).with.property('code', 'INVALID');
    return (error as HearsayError).message;
  }
  throw new Error('it was not refused');
}

describe('ServiceState', () => {
  it('rejects only the forced update among records and aliases', () => {
    const { session: by, n, digest } = FORCED;
    const alias = { ...record(CAUSAL), seq: 2, body: undefined, id: { session: by, n, digest } };
    const message = refusalOf(() =>
      state.engine.bodies.checkRecords(
        [{ ...record(CAUSAL), seq: 1 }, alias, record(FORCED)],
        true,
      ),
    );
    expect(message).to.contain(`${ORIGIN}:3`).and.contain('put is not causal');
  });

  it('rejects only the causal update among forced entries and no-ops', () => {
    const message = refusalOf(() =>
      state.engine.bodies.checkEntries(
        [aNoOp(5), { ...entry(FORCED), seq: 6 }, entry(CAUSAL)],
        true,
      ),
    );
    expect(message).to.contain('!:7').and.contain('set is not forced');
  });

  it('refuses what cannot be executed at all, in either', () => {
    for (const change of [{ operation: 'nonsense' }, { args: { key: 7 } }]) {
      const inRecord = refusalOf(() =>
        state.engine.bodies.checkRecords([record({ ...CAUSAL, ...change })], true),
      );
      expect(inRecord).to.contain('cannot be executed here');
      const inEntry = refusalOf(() =>
        state.engine.bodies.checkEntries([entry({ ...FORCED, ...change })], true),
      );
      expect(inEntry).to.contain('cannot be executed here');
    }
  });

  it('gives a request and its retry by another way one body, and another request another one', () => {
    const what = { operation: 'put', args: { key: 'k', value: { a: 1, b: 2 } }, user: 'ann' };
    const who = { session: session(1), n: 1, stamp: { physicalMs: 5, logical: 0 } };
    const how = { answered: 0, prev: VectorTimestamp.zero, timeoutMs: 1000 };
    const request: Update = { kind: 'update', requestId: 1, holders: [], ...who, ...what, ...how };
    const body = state.engine.judge(request);
    const args = { value: { b: 2, a: 1 }, key: 'k' };
    const forward: Forward = { kind: 'forward', wallMs: 7, hops: 1, ...who, ...how, ...what, args };
    expect(state.engine.bodies.bodyOf(forward)).to.deep.equal(body);
    for (const change of [{ user: 'bob' }, { args: { key: 'k', value: 2 } }]) {
      expect(state.engine.judge({ ...request, ...change }).digest).not.to.equal(body.digest);
    }
    refusalOf(() => state.engine.judge({ ...request, args: {} }));
  });

  it('looks at no state, also where the update has a precondition: the front end has asked (A9)', () => {
    const films = new ServiceState(movies, NO_DATA, { tellFault: () => {} });
    const who = { session: session(1), n: 1, stamp: { physicalMs: 5, logical: 0 }, user: '42' };
    const what = { operation: 'create', args: { movieId: 1, rating: 4 } };
    const body = films.engine.judge({ ...who, ...what });
    expect(body).to.deep.include(what);
  });
});
