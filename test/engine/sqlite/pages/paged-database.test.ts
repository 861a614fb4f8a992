import { expect } from 'chai';
import { mock } from 'node:test';
import { FatalError } from '../../../../src/base/errors.js';
import { openPagedDatabase } from '../../../../src/engine/sqlite/pages/paged-database.js';
import { databaseContract } from '../../../platform/contract/database-contract.js';
import { MemoryStore } from '../../../../lab/sim/hosts/memory-store.js';

databaseContract('a paged database', () => openPagedDatabase(new MemoryStore()));

describe('a paged database', () => {
  it('throws the error of a store that cannot read, and continues once the store can', async () => {
    const store = new MemoryStore();
    const writer = await openPagedDatabase(store);
    writer.exec('CREATE TABLE item (data); INSERT INTO item VALUES (zeroblob(900000)), (7)');
    await writer.kept?.freeze()(new Uint8Array([1]));
    const db = await openPagedDatabase(store);
    const read = mock.method(store, 'read', () => {
      throw new FatalError('the disk is gone');
    });
    const total = () => db.get('SELECT sum(length(hex(data))) AS total FROM item');
    expect(total).to.throw(FatalError, 'the disk is gone');
    read.mock.restore();
    expect(() => db.get('SELECT typo')).to.throw('no such column');
    expect(total()).to.deep.equal({ total: 1_800_002 });
    db.close();
    writer.close();
  });

  it('is to be saved when much was written, one save at a time, and waits where its store is slower', async () => {
    const store = new MemoryStore();
    const db = await openPagedDatabase(store, { dueBytes: 40_000, mostBytes: 120_000 });
    const write = (bytes: number): void => {
      db.begin();
      db.run('INSERT INTO item VALUES (zeroblob(?))', [bytes]);
      db.commit();
    };
    db.exec('CREATE TABLE item (data)');
    expect(db.kept?.isDue).to.equal(false);
    write(50_000);
    expect(db.kept?.isDue).to.equal(true);
    const save = db.kept?.freeze();
    write(50_000);
    expect(db.kept?.isDue).to.equal(false);
    expect(store.waits).to.equal(0);
    write(50_000);
    write(1);
    expect(store.waits).to.equal(1);
    await save?.(new Uint8Array([1]));
    expect(db.kept?.isDue).to.equal(true);
    write(1);
    expect(store.waits).to.equal(1);
    expect(db.get('SELECT count(*) AS n FROM item')).to.deep.equal({ n: 5 });
    db.close();
  });
});
