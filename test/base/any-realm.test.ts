/** Values from other realms, at each place where a program hands a value to hearsay. */

import { expect } from 'chai';
import { z } from 'zod';
import { isBytes, isError, isPlainObject, isPromise } from '../../src/base/any-realm.js';
import { areClaims } from '../../src/base/claims.js';
import { thrownText } from '../../src/base/errors.js';
import { defineService } from '../../src/engine/service/define.js';
import { isJson } from '../../src/engine/contract/returned-values.js';
import { openSqlDatabase } from '../../src/engine/sqlite/sql-database.js';
import { hasCode } from '../../src/platform/files/atomic-file.js';
import { kv } from '../../src/services/kv/kv.js';
import { checkArguments, copyArguments } from '../../src/wire/arguments.js';
import { packWellFormed } from '../../src/wire/msgpack.js';
import { foreign, REALMS } from './realms.js';

const DATA = { name: 'ann', items: [{ id: 1, tags: ['a'] }], address: { floor: null } };

describe('values of any realm', () => {
  for (const [realm, copy] of Object.entries(REALMS)) {
    describe(realm, () => {
      it('are arguments, results and claims', () => {
        checkArguments(copy(DATA));
        expect(copyArguments(copy({ ...DATA, absent: undefined }))).to.deep.equal(DATA);
        expect([isJson(copy(DATA)), areClaims(copy(DATA))]).to.deep.equal([true, true]);
        kv.parse('update', 'set', copy({ key: 'a', value: DATA }), '');
      });

      it('are encoded alike, also with half a character', () => {
        for (const data of [DATA, { ...DATA, name: '\ud800' }])
          expect(packWellFormed(copy(data))).to.deep.equal(packWellFormed(data));
      });

      it('define tables, and are rows, JSON columns, SQL parameters and answers', async () => {
        const columns = Object.assign(copy({}), { body: z.record(z.string(), z.json()) });
        const service = defineService({
          name: 'realms',
          version: 1,
          tables: { notes: { key: Object.assign(copy({}), { id: z.string() }), columns } },
          updates: {},
          seed: (db) => db.put('notes', copy({ id: 'a', body: DATA })),
          queries: {
            note: {
              about: 'A note',
              args: z.object({}),
              run: (db) => {
                const params = Object.assign(copy([]), ['a', foreign('Uint8Array.of(1, 255)')]);
                const sql = 'SELECT body, hex(?2) AS hex FROM notes WHERE id = ?1';
                return copy(db.all<{ body: string; hex: string }>(sql, params));
              },
            },
          },
        });
        const db = await openSqlDatabase();
        try {
          service.createTables(db);
          service.seed(db, { label: 'nothing', rows: () => [] }, () => {});
          const answer = JSON.stringify(service.query(db, 'note', {}, 'ann'));
          expect(answer).to.equal(JSON.stringify([{ body: JSON.stringify(DATA), hex: '01FF' }]));
        } finally {
          db.close();
        }
      });
    });
  }

  it('are told apart by kind', () => {
    const kindsOf = (code: string) =>
      [isPlainObject, isBytes, isPromise, isError].filter((is) => is(foreign(code)));
    expect(kindsOf('{}')).to.deep.equal([isPlainObject]);
    expect(kindsOf('new Uint8Array(1)')).to.deep.equal([isBytes]);
    expect(kindsOf('Promise.resolve()')).to.deep.equal([isPromise]);
    expect(kindsOf('new TypeError()')).to.deep.equal([isError]);
    const inheriting = 'Object.create({ __proto__: null, a: 1 })';
    for (const code of [
      '[]',
      'new Date()',
      'new Map()',
      'new (class {})()',
      'new Int8Array(1)',
      'null',
      inheriting,
    ])
      expect(kindsOf(code), code).to.deep.equal([]);
  });

  it('are still refused if they are not JSON', () => {
    expect(() => checkArguments(copyArguments({ at: foreign('new Date()') }))).to.throw(
      'class Date',
    );
    expect(() => checkArguments(foreign(`JSON.parse('{"__proto__":1}')`))).to.throw('__proto__');
  });

  it('are errors with a message and a code', () => {
    const error = foreign(`Object.assign(new Error('gone'), { code: 'ENOENT' })`);
    expect([thrownText(error), hasCode(error, 'ENOENT')]).to.deep.equal(['gone', true]);
  });
});
