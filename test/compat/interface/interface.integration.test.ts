import { expect } from 'chai';
import { currentInterface, recordedInterface } from './interface.js';

/** 0.3.0 declared this role, which no member has. A program of an earlier release that handles each role did not compile. */
const MISTAKE = 'type hearsay MemberStatus.role: "branch"';

describe('the public interface', () => {
  it('has all that a release had', async () => {
    const [record, current] = [recordedInterface(), new Set(await currentInterface())];
    expect(record).to.have.length.above(2000);
    expect(current.has(MISTAKE), MISTAKE).to.equal(false);
    const lost = record.filter((fact) => !current.has(fact) && fact !== MISTAKE);
    expect(lost.length, `released programs may need:\n${lost.join('\n')}\n`).to.equal(0);
  });
});
