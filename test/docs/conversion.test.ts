import { expect } from 'chai';
import { z } from 'zod';
import { build, Members } from '../world/releases/two-members.js';
import { blocks } from './pages.js';

describe('the conversion of docs/coding/migrations.md', () => {
  let members: Members;
  afterEach(() => members.world.close());

  it('turns stored euros into cents', async () => {
    const [sql, ...others] = blocks('docs/coding/migrations.md', 'sql');
    expect(others).to.deep.equal([]);
    const key = { id: z.int() };
    members = await Members.start(
      build(1, { payments: { key, columns: { euros: z.number() } } }),
      1,
    );
    await members.put('rm-1', 'payments', { id: 1, euros: 19.99 });
    const next = build(2, { payments: { key, columns: { cents: z.int() } } }, sql);
    expect(await members.release('rm-1', next)).to.equal('');
    expect(members.rowsAt('rm-1', 'payments')).to.deep.equal([{ id: 1, cents: 1999 }]);
  });
});
