import { expect } from 'chai';
import { COMMANDS, flagsOf, outputOf } from './command-line.js';

describe('help', () => {
  it('names every command', async () => {
    const text = await outputOf('help');
    for (const command of COMMANDS) expect(text).to.match(new RegExp(`^ +${command} `, 'm'));
  });

  for (const command of COMMANDS) {
    it(`names every flag of ${command}, within 100 columns`, async () => {
      const text = await outputOf(['help', command]);
      for (const name of flagsOf(command))
        expect(text).to.match(new RegExp(`^ +--${name}\\b`, 'm'));
      for (const line of text.split('\n')) expect(line.length).to.be.at.most(100);
    });
  }

  const printed: Readonly<Record<string, RegExp>> = {
    '--help': /^usage: hearsay COMMAND/,
    'help status': /^usage: hearsay status /,
    'help --service kv': /^kv, version/,
    'help query --service=kv': /this help\n\nqueries of kv:\n( .*\n)+$/,
    'query -h --service kv': /this help\n\nqueries of kv:\n( .*\n)+$/,
    'up 1 --help': /^usage: hearsay up \[FE\] \[RM\] \[USER\] [^]*\(1 to 16, default 3\)/,
    'log -h': /^usage: hearsay log /,
    '--version': /^\d+\.\d+\.\d+\n$/,
  };
  for (const [line, text] of Object.entries(printed)) {
    it(`answers ${line}`, async () => expect(await outputOf(line)).to.match(text));
  }
});
