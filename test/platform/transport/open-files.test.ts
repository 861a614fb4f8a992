import { execFileSync } from 'node:child_process';
import { expect } from 'chai';
import {
  connectionLimitsFor,
  openFilesAllowed,
} from '../../../src/platform/transport/listener/open-files.js';

describe('the limits of connections', () => {
  it('leave files for the journal, and slots for other addresses', () => {
    expect([Infinity, 65_536, 20_000, 1024].map(connectionLimitsFor)).to.deep.equal([
      { connections: 16_384, addressConnections: 12_288 },
      { connections: 16_384, addressConnections: 12_288 },
      { connections: 14_880, addressConnections: 11_160 },
      { connections: 4096, addressConnections: 3072 },
    ]);
  });

  it('follow the limit that Linux reports', () => {
    const inherited = execFileSync('sh', ['-c', 'ulimit -n'], { encoding: 'utf8' });
    expect(openFilesAllowed()).to.equal(Number(inherited));
  });
});
