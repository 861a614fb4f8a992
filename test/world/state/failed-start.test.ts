/** A replica whose start fails reports the cause, and executes nothing more. */

import { expect } from 'chai';
import { z } from 'zod';
import { FatalError } from '../../../src/base/errors.js';
import { build, Members } from '../releases/two-members.js';

const service = build(1, { rows: { key: { id: z.string() }, columns: {} } });

describe('a start that fails in the replay of its log', () => {
  let members: Members;
  afterEach(() => members.world.close());

  for (const [kind, method] of [
    ['causal', 'replay'],
    ['forced', 'replayDecision'],
  ] as const)
    it(`ends at that ${kind} update, and the next start has all rows`, async () => {
      members = await Members.start(service);
      await members.put('rm-1', 'rows', { id: 'a' });
      await members.put('rm-1', 'rows', { id: 'b' }, 'force');
      await members.put('rm-1', 'rows', { id: 'c' });
      let runs = 0;
      const fail = (): never => {
        runs++;
        throw new FatalError('the cause');
      };
      const failing = { ...service, recording: { ...service.recording, [method]: fail } };
      expect(await members.release('rm-1', failing, 'crash')).to.match(/^refused: .*the cause/);
      await members.world.run(1000);
      expect(runs).to.equal(1);
      expect(await members.release('rm-1', service, 'crash')).to.equal('');
      expect(members.rowsAt('rm-1', 'rows')).to.have.length(3);
    });
});
