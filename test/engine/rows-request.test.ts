/** The limits of a request for several scopes (rule A45). */

import { expect } from 'chai';
import { HearsayError } from '../../src/base/errors.js';
import { LIMITS } from '../../src/base/limits.js';
import type { Scope } from '../../src/engine/merged/scope.js';
import { answerRequest } from '../../src/engine/scopes/rows-request.js';

const scope = {
  name: 'team',
  tables: [],
  isByPrefix: true,
  prefixOf: (prefix: unknown) => prefix,
} as unknown as Scope;

function answer(scopes: number, count: number, refused = -1) {
  const request = {
    scopes: Array.from({ length: scopes }, (_, team) => ({ scope: 'team', prefix: [team] })),
    layouts: {},
  };
  return answerRequest(request, {
    scopes: new Map([['team', scope]]),
    admit(_, [team]) {
      if (team === refused) throw new HearsayError('UNAUTHORIZED', 'not your team');
    },
    rowsOf: () => ({ kind: 'rows', digest: '', count }),
  });
}

describe('a replica with spare values', () => {
  it('seeks them in a table only under the prefixes of the scopes with that table', () => {
    const listing = (table: string) =>
      Object.assign({}, scope, { layout: { tables: { [table]: {} } } });
    let sought: unknown;
    answerRequest(
      {
        scopes: [
          { scope: 'team', prefix: [1] },
          { scope: 'directory', prefix: [] },
        ],
        layouts: {},
      },
      {
        scopes: new Map([
          ['team', listing('issues')],
          ['directory', listing('users')],
        ]),
        admit() {},
        rowsOf: () => ({ kind: 'rows', digest: '', count: 1 }),
        spareMarks: (prefixesOf) => void (sought = ['issues', undefined].map(prefixesOf)),
      },
    );
    expect(sought).to.deep.equal([[[1]], [[1], []]]);
  });

  it('names them even to a page of its own build, whose rows a later tab may read', () => {
    const known = Object.assign({}, scope, { layout: { version: 1 }, layoutDigest: 'same' });
    const answerWith = (spare: string[]) =>
      answerRequest(
        { scopes: [{ scope: 'team', prefix: [1] }], layouts: { team: 'same' } },
        {
          scopes: new Map([['team', known]]),
          admit() {},
          rowsOf: () => ({ kind: 'rows', digest: '', count: 1 }),
          spareMarks: () => spare,
        },
      );
    expect(answerWith([])).not.to.have.property('layouts');
    expect(answerWith(['shade'])).to.deep.include({
      layouts: { team: { version: 1, spare: ['shade'] } },
    });
  });
});

describe('a request for several scopes', () => {
  it('gets an answer that deletes the stored rows, one step past the limit of rows', () => {
    expect(answer(2, LIMITS.neededRows / 2).kind).to.equal('group');
    expect(answer(2, LIMITS.neededRows / 2 + 1))
      .to.have.property('tooLarge')
      .that.includes(`${LIMITS.neededRows} rows`);
  });

  it('learns of a refusal also beyond the limit of scopes', () => {
    const scopes = LIMITS.neededScopes + 1;
    expect(answer(scopes, 1)).to.have.property('tooLarge');
    expect(answer(scopes, 1, 7)).to.deep.include({ kind: 'refused', refused: [7] });
  });
});
