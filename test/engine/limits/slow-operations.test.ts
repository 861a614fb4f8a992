import { expect } from 'chai';
import { SlowOperations } from '../../../src/engine/limits/slow-operations.js';

describe('the warning of a slow operation', () => {
  function warningOf(operation: string): string {
    const lines: string[] = [];
    new SlowOperations([], { tell: ({ line }) => void lines.push(line) }).onRun(operation, 400);
    return lines.join();
  }

  it("advises an index only for the service's own operations", () => {
    for (const own of ['report', 'constructor']) expect(warningOf(own)).to.include('add an index');
    for (const builtIn of ['!rows', '!import'])
      expect(warningOf(builtIn))
        .to.include('for 400 ms')
        .and.not.to.match(/index|queryMs|!/);
  });
});
