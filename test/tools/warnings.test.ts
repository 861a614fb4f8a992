/** `hearsay status` and the terminal client show every warning. The page has its own test, in a browser. */

import { expect } from 'chai';
import type { ClusterStatus } from '../../src/client/api.js';
import { warningsOf } from '../../src/client/status/warnings.js';
import { statusTable } from '../../src/tools/lines/status-table.js';
import { update } from '../../src/tools/terminal/update.js';
import { pressed, screenOf, startState } from './terminal/support.js';
import { LAG, statusWith, UNHEALTHY } from './unhealthy-statuses.js';

/** The list of replicas at 80 by 24, as one line. */
function terminalText(answer: ClusterStatus): string {
  const { state } = update(pressed(startState(), 's'), { kind: 'status-received', id: 1, answer });
  return screenOf(state).replace(/[│\s]+/g, ' ');
}

describe('the warnings', () => {
  it('are absent from a healthy cluster', () => {
    expect(warningsOf(statusWith())).to.deep.equal([]);
  });

  for (const [kind, [status, ...phrases]] of Object.entries(UNHEALTHY)) {
    it(`show the row "${kind}" in the command and in the terminal`, () => {
      expect(warningsOf(status).map((warning) => warning.kind)).to.include(kind);
      for (const phrase of phrases) {
        expect(statusTable('kv', status)).to.include(phrase);
        expect(terminalText(status)).to.include(phrase);
      }
    });
  }

  it('count the same lag as the column LAG, although each peer holds only some of the records', () => {
    const peerLags = [{ ...LAG, catchUp: { sinceMs: 0, received: 2 } }];
    const [lag] = warningsOf(statusWith({ peerLags }, { lagRecords: 2 }));
    expect(lag?.findings).to.deep.equal([
      'rm-2 is catching up since 1970-01-01 00:00 UTC (50% done), and lacks 2 records',
    ]);
  });

  it('leave the replicas in the terminal, put faults first, and count what does not fit', () => {
    const mathWarnings = Array.from({ length: 30 }, () => 'pow');
    const text = terminalText(statusWith({ waitsFor: 'rm-2', mathWarnings }));
    expect(text).to.match(/rm-2 backup .* set rm-1 to .* MATH DIFFERS .* … \d+ more lines/);
    expect(text).not.to.include('waits for');
  });
});
