import { expect } from 'chai';
import { currentInterface, recordedInterface } from './interface.js';

describe('the public interface', () => {
  it('has all that a release had', async () => {
    const [record, current] = [recordedInterface(), new Set(await currentInterface())];
    expect(record).to.have.length.above(2000);
    const lost = record.filter((fact) => !current.has(fact));
    expect(lost.length, `released programs may need:\n${lost.join('\n')}\n`).to.equal(0);
  });
});
