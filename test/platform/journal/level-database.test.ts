import { expect } from 'chai';
import { lockFailure } from '../../../src/platform/journal/level-database.js';
import { withRemedy } from '../../../src/platform/files/remedies.js';

describe('a lock that cannot be had', () => {
  const failure = (reason: string) => {
    const cause = new Error(`IO error: lock /data/rm-1/LOCK: ${reason}`);
    return lockFailure('/data', '/data/rm-1', Object.assign(cause, { code: 'LEVEL_LOCKED' }));
  };

  it('is told as somebody else there only where that is so', () => {
    for (const reason of ['Resource temporarily unavailable', 'already held by process']) {
      const error = failure(reason);
      expect(error.message).to.match(/^\/data is in use by another process: stop it/);
      expect(error.cause).to.include({ code: 'LEVEL_LOCKED' });
    }
    for (const reason of ['No locks available', 'Function not implemented', 'Invalid argument']) {
      const error = failure(reason);
      expect(error.message).to.include('/data cannot be locked').and.to.include(reason);
      expect(error.message).to.include('local disk').and.not.to.include('in use');
      // The launcher would wait for somebody to let go of it.
      expect(error.cause).not.to.have.property('code');
    }
  });
});

describe('errors of the system', () => {
  it('come with what to do', () => {
    for (const [reason, remedy] of [
      ["EACCES: permission denied, mkdir '/srv/x'", /user access, or choose another directory/],
      ['IO error: /data/000004.log: No space left on device', /make room/],
      ["EROFS: read-only file system, open '/x'", /can be written to/],
      ['IO error: /data/000004.log: Too many open files', /ulimit -n/],
    ] as const) {
      expect(withRemedy(reason)).to.match(remedy).and.to.include(reason);
    }
    expect(withRemedy('Corruption: bad record')).to.equal('Corruption: bad record');
  });
});
