/** Reading the command lines of `sim` and `check`. */

import { expect } from 'chai';
import { optionsOf, refusalOf } from './command-line.js';

const SIM = {
  from: 1,
  seeds: 1,
  hasKey: false,
  only: null,
  jobs: null,
  keepGoing: false,
  trace: false,
  history: null,
  json: false,
};

describe('reading a command line of proof', () => {
  const understood: Readonly<Record<string, object>> = {
    sim: SIM,
    'sim --seed 17': { ...SIM, from: 17 },
    'sim --key --seed 17': { ...SIM, from: 17, hasKey: true },
    'sim --seed 17 --trace': { ...SIM, from: 17, trace: true },
    'sim --seed 17 --format shiviz': { ...SIM, from: 17, format: 'shiviz' },
    'sim --seed 999999999 --history h --json': {
      ...SIM,
      from: 999_999_999,
      history: 'h',
      json: true,
    },
    'sim --seeds 1000 --seed 5 --jobs 2 --keep-going': {
      ...SIM,
      from: 5,
      seeds: 1000,
      jobs: 2,
      keepGoing: true,
    },
    'check history.jsonl': { file: 'history.jsonl', json: false },
    'check --json history.jsonl': { file: 'history.jsonl', json: true },
  };
  for (const [line, command] of Object.entries(understood)) {
    it(`understands ${line}`, async () => expect(await optionsOf(line)).to.deep.equal(command));
  }

  const refused: Readonly<Record<string, RegExp>> = {
    'sim 17': /unexpected argument "17"/,
    'sim --seed -1': /--seed/,
    'sim --seed 1000000000': /--seed.*999999999/,
    'sim --seeds 0': /--seeds/,
    'sim --jobs 65': /--jobs.*64/,
    'sim --seeds 2 --trace': /--trace is for one seed, not for --seeds 2/,
    'sim --seeds 2 --history h': /--history is for one seed/,
    'sim --trace --format xml': /text, json or shiviz|text\|json\|shiviz/,
    check: /the file to check is missing/,
    'check one two': /unexpected argument "two"/,
  };
  for (const [line, message] of Object.entries(refused)) {
    it(`refuses ${line}`, async () => {
      expect(await refusalOf(optionsOf(line))).to.match(message);
    });
  }
});
