/** Messages about built-in operations name what the user did, and advise no index. */

import { expect } from 'chai';
import { WholeTableReads } from '../../../src/server/replica/state/whole-table-reads.js';
import { QueryOverruns } from '../../../src/server/replica/work/query-overruns.js';
import type { QueryCall } from '../../../src/wire/messages.js';

function messagesAbout(operation: string): string[] {
  const lines: string[] = [];
  const reads = new WholeTableReads({ say: (_, line) => void lines.push(line) });
  reads.add(operation, { table: 'tasks', helpfulIndex: () => ['list'] });
  const overruns = new QueryOverruns({
    scheduler: { monotonicMs: () => 0 },
    operations: { onStopped() {} },
    limitsOf: () => ({ queryMs: 2000 }),
  } as unknown as ConstructorParameters<typeof QueryOverruns>[0]);
  const call = { operation, args: {}, user: 'ann', precondition: null } as QueryCall;
  const allowed = { fullMs: 2000, isOnProbation: false };
  return [...lines, overruns.errorOf(call, 'ran longer than 2000 ms', allowed).message];
}

describe('the advice for a slow read', () => {
  it("names an index only for the service's own query", () => {
    expect(messagesAbout('list').filter((line) => line.includes('add an index'))).to.have.length(2);
    for (const line of ['!rows', '!file'].flatMap(messagesAbout))
      expect(line).not.to.match(/index|!/);
  });
});
