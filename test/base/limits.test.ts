import { expect } from 'chai';
import { LIMITS } from '../../src/base/limits.js';
import { filesIn, read } from '../docs/pages.js';

/** The limits that input from outside can reach. */
const EXPOSED = `
  frameBytes messageBytes frameMessages stringLength argumentBytes timestampEntries frontendsTold nesting frameNesting
  historyBytes quotaBytes queueBytes waitingRequests queueForQueries pendingForced parkedForced uncommittedEntries
  uncommittedBytes frontendRequests connectionRequests connectionBytes patternWildcards lookups connectionLookups
  connections addressConnections socketLanes handshakes helloMs newcomers helloBytes httpHeaderBytes httpBodyBytes
  httpIdleMs httpPipelinedRequests frameFragments deadPeerMs bufferedBytes sqlTokens sqlRows sqlBytes queryMs
  probationQueryMs applyMs timeoutMs stampAheadMs`;

describe('limits', () => {
  it('are whole numbers above 0', () => {
    for (const [name, limit] of Object.entries(LIMITS)) {
      expect(Number.isSafeInteger(limit) && limit > 0, name).to.equal(true);
    }
  });

  it('have a test if outside input can reach them', () => {
    const tests = filesIn('test', '.ts')
      .filter((file) => !file.startsWith('test/docs/') && file !== 'test/base/limits.test.ts')
      .map(read)
      .join('\n');
    for (const limit of EXPOSED.trim().split(/\s+/)) {
      expect(LIMITS).to.have.property(limit);
      expect(tests, limit).to.match(new RegExp(`\\b(LIMITS\\.${limit}\\b|${limit}: )`));
    }
  });

  it('leave room for each other', () => {
    expect(LIMITS.messageBytes).to.be.at.most(LIMITS.frameBytes);
    // One record with the largest arguments, each unit three bytes, goes into a message with the
    // tables of two full timestamps of the longest names (68 bytes an origin, 12 an entry).
    const tables = LIMITS.timestampEntries * (68 + 2 * 12);
    const record = 3 * (LIMITS.argumentBytes + 2 * LIMITS.stringLength);
    expect(record + tables).to.be.below(LIMITS.messageBytes);
    expect(LIMITS.gossipBytes + record + tables).to.be.at.most(LIMITS.messageBytes);
    expect(LIMITS.timestampEntries * (68 + 12)).to.be.below(LIMITS.helloBytes);
    expect(LIMITS.bufferedBytes).to.be.at.least(LIMITS.frameBytes);
    expect(LIMITS.frameNesting).to.be.at.least(LIMITS.nesting + 16);
    expect(LIMITS.newcomers).to.be.below(LIMITS.connections);
    expect(LIMITS.connectionRequests).to.be.at.most(LIMITS.frontendRequests);
    expect(LIMITS.reconnectMinMs).to.be.below(LIMITS.reconnectMaxMs);
  });
});
