/** Rule A23: a watch gets the difference from the answer that it holds. */

import { expect } from 'chai';
import * as z from 'zod';
import { type Tap, TappedTransport } from '../../../lab/sim/hosts/tapped-transport.js';
import type { Client, QueryResult } from '../../../src/client/api.js';
import { defineService } from '../../../src/engine/service/define.js';
import type { Answered, Message } from '../../../src/wire/messages.js';
import { startWorld, type World } from '../world.js';

interface Row {
  id: number;
  title: string;
}

const ROWS = 200;

const service = defineService({
  name: 'lists',
  version: 1,
  tables: { items: { key: { owner: z.string(), id: z.int() }, columns: { title: z.string() } } },
  queries: {
    mine: {
      about: 'Own rows',
      args: z.object({}),
      run: (db, _, { user }) =>
        db.all('SELECT id, title FROM items WHERE owner = ? ORDER BY title, id', [user]),
    },
  },
  updates: {
    put: {
      about: 'Writes rows',
      ordering: 'causal',
      args: z.object({ from: z.int(), count: z.int().default(1), title: z.string() }),
      apply(db, { from, count, title }, { user }) {
        for (let id = from; id < from + count; id++) db.put('items', { owner: user, id, title });
      },
    },
  },
});

describe('the answers of a watch', function () {
  this.timeout(60_000);
  let world: World;
  let writer: Client;
  /** The answers that front ends have sent to watches. */
  let sent: Answered[];
  let change: NonNullable<Tap['change']>;

  const isWhole = ({ difference }: Answered): boolean => difference === undefined;

  beforeEach(async () => {
    sent = [];
    change = (message) => message;
    const tap = (given: Message): Message => {
      if (given.kind === 'answered' && (given.digest !== undefined || Array.isArray(given.value)))
        sent.push(given);
      return change(given);
    };
    world = await startWorld({
      service,
      frontends: 2,
      wrapTransport: (host, transport) =>
        host.startsWith('fe-') ? new TappedTransport(transport, { change: tap }) : transport,
    });
    writer = await world.client(['fe-2'], { user: 'ann' });
    await world.until(writer.update('put', { from: 0, count: ROWS, title: 'milk' }));
  });

  afterEach(() => world.close());

  const take = async (answers: AsyncIterator<QueryResult, unknown>) =>
    (await world.until(answers.next())).value as QueryResult;

  async function watch(user = 'ann', frontends = ['fe-1']) {
    const client = await world.client(frontends, { user, timeoutMs: 1000 });
    const answers = client.watchQuery('mine');
    const next = async () => (await take(answers)).value as Row[];
    return { client, next, first: await next() };
  }

  const put = (from: number, title: string) => world.until(writer.update('put', { from, title }));

  async function expectCurrent(rows: Row[]): Promise<void> {
    const before = sent.length;
    const { value } = await world.until(writer.query('mine'));
    sent.length = before;
    expect(JSON.stringify(rows)).to.equal(JSON.stringify(value));
  }

  const sharedBy = (one: Row[], other: Row[]): number =>
    one.filter((row) => other.includes(row)).length;

  it('are differences, in which unchanged rows keep their identity', async () => {
    const { first, next } = await watch();
    await put(7, 'apples');
    const moved = await next();
    await expectCurrent(moved);
    await put(ROWS, 'tea');
    const grown = await next();
    await expectCurrent(grown);
    expect(sent.map(isWhole)).to.deep.equal([true, false, false]);
    expect(sent.at(-1)?.difference).to.equal('[[0,200],[[{"id":200,"title":"tea"}]]]');
    expect([sharedBy(first, moved), sharedBy(moved, grown)]).to.deep.equal([ROWS - 1, ROWS]);
  });

  it('have only the fields of a query, and are right after the program has changed earlier ones', async () => {
    const client = await world.client(['fe-1'], { user: 'ann' });
    const answers = client.watchQuery('mine');
    const first = await take(answers);
    expect(first).to.have.all.keys('value', 'guarantee', 'timestamp');
    const rows = first.value as Row[];
    Object.assign(rows[0] as Row, { title: 'changed' });
    Object.assign(rows[1] as Row, { isSeen: true });
    Reflect.deleteProperty(rows[2] as Row, 'id');
    Object.assign(rows[2] as Row, { id: 2 });
    Object.setPrototypeOf(rows[3], Map.prototype);
    rows.reverse().splice(0, 10);
    await put(ROWS, 'tea');
    const second = (await take(answers)).value as Row[];
    await expectCurrent(second);
    expect(sharedBy(rows, second)).to.equal(ROWS - 14);
  });

  it('can be changed after the program has frozen or sealed earlier ones', async () => {
    const { first, next } = await watch();
    Object.freeze(first[5]);
    Object.seal(first[6]);
    Object.freeze(first);
    await put(ROWS, 'tea');
    const second = await next();
    expect(second.filter((row) => !Object.isExtensible(row))).to.deep.equal([]);
    expect(sharedBy(first, second)).to.equal(ROWS - 2);
  });

  it('share no row if the program asks for independent answers', async () => {
    const client = await world.client(['fe-1'], { user: 'ann' });
    const answers = client.watchQuery('mine', {}, { independent: true });
    const first = (await take(answers)).value as Row[];
    await put(ROWS, 'tea');
    const second = (await take(answers)).value as Row[];
    await expectCurrent(second);
    expect(sharedBy(first, second)).to.equal(0);
  });

  it('are whole once after a lost answer, and keep the rows', async () => {
    const { first, next } = await watch();
    change = (message) => (message.kind === 'answered' ? { kind: 'pong', serial: 0 } : message);
    await put(7, 'apples');
    const pending = next();
    await world.becomes('a lost answer', 5000, () => sent.length === 2, 5);
    change = (message) => message;
    void writer.update('put', { from: 8, title: 'bread' });
    let rows = await pending;
    if (rows[1]?.title !== 'bread') rows = await next();
    await expectCurrent(rows);
    expect(sent.slice(0, 3).map(isWhole)).to.deep.equal([true, false, true]);
    expect(sharedBy(first, rows)).to.equal(ROWS - 2);
  });

  it('are not sent again by another front end', async () => {
    const { client, next } = await watch('ann', ['fe-1', 'fe-2']);
    writer = client;
    const pending = next();
    world.frontends.find(({ address }) => client.frontend?.includes(address))?.crash();
    await world.becomes('an answer of the other front end', 20_000, () => sent.length === 2, 5);
    void writer.update('put', { from: 7, title: 'apples' });
    await expectCurrent(await pending);
    expect(sent.map(isWhole)).to.deep.equal([true, false, false]);
  });

  it("never start from another user's answer", async () => {
    await watch();
    const base = sent[0]?.digest;
    writer = await world.client(['fe-2'], { user: 'bob' });
    await world.until(writer.update('put', { from: 1, count: ROWS, title: 'milk' }));
    change = (message) =>
      message.kind === 'client-query' && message.watch !== undefined
        ? { ...message, watch: { ...message.watch, base } }
        : message;
    const { first } = await watch('bob');
    await expectCurrent(first);
    expect(sent.map(isWhole)).to.deep.equal([true, true]);
  });
});
