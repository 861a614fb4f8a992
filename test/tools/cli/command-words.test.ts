import { expect } from 'chai';
import { HearsayError } from '../../../src/base/errors.js';
import { expectUtf8 } from '../../../src/tools/cli/command-line.js';
import { optionsOf, refusalOf } from './command-line.js';

const CAFE = 'value=caf\uFFFD';

const latin1 = (text: string): Buffer => Buffer.from(text, 'latin1');

describe('the words of a command line', () => {
  it('are taken as UTF-8, a replacement character that was typed too', () => {
    const typed = ['node', 'main.js', 'set', CAFE].map((word) => Buffer.from(word));
    expectUtf8(['set', CAFE], () => typed);
    expectUtf8(['set', 'value=café'], () => {
      throw new Error('nothing is doubtful');
    });
  });

  it('are refused where they came as something else', () => {
    // The folder of the program is none of their business.
    const bytes = ['node', 'caf\xe9/main.js', 'set', 'value=caf\xe9'].map(latin1);
    const refused = () => expectUtf8(['set', CAFE], () => bytes);
    expect(refused).to.throw(HearsayError, `${JSON.stringify(CAFE)} is not valid UTF-8`);
    expectUtf8(['set', 'value=cafe'], () => bytes);
  });

  it('are refused in doubt where the system does not show the bytes', () => {
    expect(() => expectUtf8([CAFE], () => null)).to.throw(HearsayError, 'not valid UTF-8');
  });

  it('are refused with a long dash, which programs put in place of two', async () => {
    for (const dash of ['—', '–']) {
      expect(await refusalOf(optionsOf(`up 1 3 ${dash}ephemeral`))).to.include(
        `${dash}ephemeral begins with a long dash: write --ephemeral`,
      );
    }
  });
});
