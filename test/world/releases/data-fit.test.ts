/** A start refuses a build that would misread rows, whatever has happened since those rows were written (rule N18). */

import { expect } from 'chai';
import { z } from 'zod';
import type { TableDefinition } from '../../../src/engine/contract/table-definition.js';
import { build, Members } from './two-members.js';

const [text, id] = [z.string(), z.string()];
const withColumn = (version: number, schema?: z.ZodType, more: Partial<TableDefinition> = {}) =>
  build(version, { rows: { key: { id }, columns: schema ? { value: schema } : {}, ...more } });
const roles = (...values: [string, ...string[]]) => withColumn(1, z.enum(values));

describe('a start on rows of another declaration', () => {
  let members: Members;
  afterEach(() => members.world.close());

  for (const stop of ['shutDown', 'crash'] as const) {
    it(`refuses a renamed value after a ${stop}, each time, and lets the earlier build start`, async () => {
      members = await Members.start(roles('owner', 'viewer'));
      await members.put('rm-1', 'rows', { id: 'ann', value: 'viewer' });
      for (const attempt of [stop, 'crash'] as const)
        expect(await members.release('rm-1', roles('owner', 'guest'), attempt)).to.match(
          /^refused: .*allows 'viewer' in rows.value.* the row \{"id":"ann"\}/,
        );
      expect(await members.release('rm-1', roles('owner', 'viewer', 'guest'))).to.equal('');
      await members.put('rm-1', 'rows', { id: 'ann', value: 'guest' });
      expect(await members.release('rm-1', roles('owner', 'guest'), stop)).to.match(
        /^warn .* still write/,
      );
    });

    it(`refuses a reused name with another type after a ${stop}, each time`, async () => {
      members = await Members.start(withColumn(1));
      await members.release('rm-2', withColumn(2, text.optional()));
      await members.put('rm-2', 'rows', { id: 'a', value: '20%' });
      await members.release('rm-2', withColumn(1));
      for (const attempt of [stop, 'crash'] as const)
        expect(await members.release('rm-1', withColumn(2, z.int().optional()), attempt)).to.match(
          /^refused: .*another release has stored .*rows.value/,
        );
      expect(await members.release('rm-1', withColumn(2, text.optional()))).to.equal('');
      expect(members.rowsAt('rm-1', 'rows')).to.deep.equal([{ id: 'a', value: '20%' }]);
    });
  }

  for (const [schema, value] of [
    [z.array(text), ['hot']],
    [z.object({ city: text }), { city: 'York' }],
  ] as const)
    it(`refuses text under the name of an undone ${schema.type}`, async () => {
      members = await Members.start(withColumn(1));
      await members.release('rm-2', withColumn(2, schema.optional()));
      await members.put('rm-2', 'rows', { id: 'a', value });
      await members.release('rm-2', withColumn(1));
      for (const name of ['rm-1', 'rm-2'])
        expect(await members.release(name, withColumn(2, text.optional())), name).to.match(
          /^refused: .*rows.value/,
        );
      expect(await members.release('rm-1', withColumn(2, schema.optional()))).to.equal('');
    });

  it('refuses a rollback after a kill that would lose a row with null', async () => {
    members = await Members.start(withColumn(1, text));
    await members.release('rm-2', withColumn(2, text.nullable()));
    await members.release('rm-1', withColumn(2, text.nullable()));
    await members.put('rm-1', 'rows', { id: 'a', value: null });
    expect(await members.release('rm-1', withColumn(1, text), 'crash')).to.match(/^refused: /);
  });

  it('refuses a renamed value that no row has, because the other member may still write it', async () => {
    members = await Members.start(roles('owner', 'viewer'));
    expect(await members.release('rm-1', roles('owner', 'guest'))).to.match(
      /^refused: .*allows 'viewer' in rows.value.* still write.*CONVERT/,
    );
  });

  it('only warns of a retired value, and of a return to a list that has run here', async () => {
    members = await Members.start(roles('a', 'b'));
    await members.release('rm-1', roles('a', 'b', 'c'));
    await members.put('rm-1', 'rows', { id: 'ann', value: 'c' });
    expect(await members.release('rm-1', roles('a', 'b'))).to.match(/^warn .*"ann"/);
    expect(await members.release('rm-1', roles('a', 'b'))).to.equal('');
    await members.put('rm-1', 'rows', { id: 'bob', value: 'b' });
    expect(await members.release('rm-1', roles('a'))).to.match(/^warn .*"bob"/);
  });

  it('only warns if another member runs the build already', async () => {
    members = await Members.start(roles('owner', 'viewer'));
    await members.release('rm-2', roles('owner', 'viewer', 'guest'));
    await members.release('rm-2', roles('owner', 'guest'));
    await members.put('rm-1', 'rows', { id: 'ann', value: 'viewer' });
    expect(await members.release('rm-1', roles('owner', 'guest'))).to.match(/^warn .*"ann"/);
  });

  it('names the misread rows once, if the data have no record of their declarations', async () => {
    const { declaredTables } = build(1, { other: { key: { id } } });
    members = await Members.start({ ...roles('owner', 'viewer'), declaredTables }, 1);
    for (const name of 'abcde') await members.put('rm-1', 'rows', { id: name, value: 'viewer' });
    expect(await members.release('rm-1', roles('owner', 'guest'))).to.match(
      /^warn .*\{"id":"c"\} and further rows/,
    );
    expect(await members.release('rm-1', roles('owner', 'guest'))).to.equal('');
  });

  it('finds a value that only the forced log of a killed member has', async () => {
    members = await Members.start(roles('owner', 'viewer'), 1);
    await members.put('rm-1', 'rows', { id: 'ann', value: 'viewer' }, 'force');
    expect(await members.release('rm-1', roles('owner', 'guest'), 'crash')).to.include(
      '{"id":"ann"}',
    );
  });

  it('refuses another default after a skipped version', async () => {
    members = await Members.start(withColumn(1));
    await members.release('rm-2', withColumn(2, z.int().default(14)));
    await members.put('rm-2', 'rows', { id: 'a' });
    expect(await members.release('rm-1', withColumn(3, z.int().default(21)))).to.match(
      /^refused: .*the build of rm-2 gives rows.value the default 14, and this build 21/,
    );
  });

  it('reports another default at both members, if the skipping member was away', async () => {
    members = await Members.start(withColumn(1));
    const { world } = members;
    await world.until(world.replica('rm-1').shutDown());
    await members.release('rm-2', withColumn(2, z.int().default(14)));
    expect(await members.release('rm-1', withColumn(3, z.int().default(21)))).to.include(
      'TABLES DIFFER',
    );
    const client = await world.client([], { user: 'ann' });
    const status = await world.until(client.status());
    expect(status.members.map(({ tableConflicts }) => tableConflicts?.join())).to.satisfy(
      (all: string[]) => all.every((each) => /default (14|21), and this build/.test(each)),
    );
  });

  it('refuses a swapped key at a member that has joined after the rollback', async () => {
    const likes = (key: TableDefinition['key']) =>
      build(2, { rows: { key: { id } }, likes: { key } });
    members = await Members.start(withColumn(1), 1);
    await members.release('rm-1', likes({ post: text, user: text }));
    await members.put('rm-1', 'likes', { post: 'tea', user: 'ann' });
    await members.release('rm-1', withColumn(1));
    await members.world.until(members.world.addReplica().start());
    await members.world.run(10_000);
    expect(await members.release('rm-2', likes({ user: text, post: text }))).to.match(
      /^refused: .*the key \{ post, user \}, and this build \{ user, post \}/,
    );
    for (const key of [
      { postId: text, userId: text },
      { post: text, shop: text },
    ])
      expect(await members.release('rm-2', likes(key))).to.match(
        /^refused: .*the key \{ post, user/,
      );
    expect(await members.release('rm-2', likes({ post: text, user: text }))).to.equal('');
  });

  describe('with a new unique list', () => {
    const users = (version: number, unique: string[][], nick: z.ZodType = text.default('')) =>
      build(version, {
        users: { ordering: 'forced', key: { id }, columns: { mail: text, nick }, unique },
      });

    it('warns once of a default that all rows would share', async () => {
      members = await Members.start(users(1, []), 1);
      expect(await members.release('rm-1', users(1, [['nick']]))).to.include(
        "users.nick is unique and has the default ''",
      );
      expect(await members.release('rm-1', users(1, [['nick']]))).to.equal('');
    });

    it('accepts a default beside a required column, unless rows collide', async () => {
      members = await Members.start(users(1, []), 1);
      await members.put('rm-1', 'users', { id: 'a', mail: 'x' }, 'force');
      expect(await members.release('rm-1', users(1, [['mail', 'nick']]))).to.equal('');
      await members.release('rm-1', users(1, []));
      await members.put('rm-1', 'users', { id: 'b', mail: 'x' }, 'force');
      expect(await members.release('rm-1', users(1, [['nick', 'mail']]))).to.include(
        'SHARED DEFAULT',
      );
    });
  });
});
