/** A service may name a setting like any flag that is not reserved. The tests cover each flag that a command gains. */

import { expect } from 'chai';
import { syntaxOf } from '../../../src/platform/flags/options.js';
import { kv } from '../../../src/services/kv/kv.js';
import { readOptions } from '../../../src/tools/cli/command-line.js';
import { type Command, loadAll } from '../../../src/tools/cli/command.js';
import { shownTableOf } from '../../../src/tools/cli/help.js';
import { splitWords } from '../../../src/platform/flags/split.js';
import { COMMANDS } from '../../../src/tools/commands/index.js';
import { serveCommand } from '../../../src/tools/commands/serve.js';

/** Never add to this list: a released service may have a setting with any other name. */
const RESERVED =
  `admin advertise client-rate clock-offset cluster-id cluster-key data discover ephemeral gossip-log import
  insecure join json listen log-dir members name no-client no-metrics no-page no-restart no-screen service slow state
  tls-ca tls-cert tls-key token-key user`.split(/\s+/);

const SERVE = '--service kv --name a --listen h:1 --client-listen h:2';

/** Valid and invalid lines. */
const LINES: Readonly<Record<string, readonly string[]>> = {
  up: ['--ephemeral', '--watch --service ./own.js', '--watch --branches 1', '--history-size 1GiB'],
  frontend: [
    '--service kv --name a --listen h:1 --join h:2',
    '--service kv --name a --listen h:1 --join wss://h:2',
  ],
  serve: [
    `${SERVE} --ephemeral --init`,
    `${SERVE} --data d --members a=h:1`,
    `${SERVE} --data d --branch --init`,
    `${SERVE} --data d --branch --join wss://h:3`,
    `${SERVE} --data d --keep-history 1d --history-size 1GiB`,
  ],
};

const serviceWith = (names: readonly string[]) => ({
  ...kv,
  settings: Object.fromEntries(names.map((name) => [name, { default: '', about: '' }])),
});

/** Returns the options, or the error as text. */
function outcomeOf(command: Command, settings: readonly string[], line: string): object | string {
  const service = serviceWith(settings);
  try {
    const given = splitWords('test', shownTableOf(command, service), line.split(' '));
    return readOptions(command, service, given, {});
  } catch (error) {
    return String(error);
  }
}

const commands = (await loadAll(COMMANDS)).filter(([, each]) => typeof each.options === 'function');

describe("a setting with a flag's name", () => {
  for (const [name, command] of commands) {
    it(`changes nothing else on a line of ${name}`, () => {
      const settings = syntaxOf(shownTableOf(command))
        .flatMap((each) => (each.kind === 'flag' ? each.name.slice(2) : []))
        .filter((each) => !RESERVED.includes(each));
      expect(outcomeOf(command, [], LINES[name]?.[0] ?? '--no-line')).to.be.an('object');
      for (const line of LINES[name] ?? []) {
        const plain = outcomeOf(command, [], line);
        for (const setting of settings) {
          const prefixed = `${line} `.replace(`--${setting} `, `--hearsay-${setting} `);
          const typed = `${prefixed}--${setting} north`;
          expect(outcomeOf(command, [setting], typed), typed).to.deep.equal(
            typeof plain === 'string' ? plain : { ...plain, settings: { [setting]: 'north' } },
          );
        }
      }
    });
  }

  it('may have the name of a prefixed flag too', () => {
    const line = `${SERVE} --data d --zone a --hearsay-zone b --hearsay-hearsay-zone c`;
    expect(outcomeOf(serveCommand, ['zone', 'hearsayZone'], line)).to.deep.include({
      settings: { zone: 'a', hearsayZone: 'b' },
      zone: 'c',
    });
  });
});
