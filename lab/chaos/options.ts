/** The command line of `npm run chaos`. */

import { helpText as helpOf } from '../../src/platform/flags/help.js';
import {
  flag,
  readValues,
  toggle,
  usageError,
  type Values,
} from '../../src/platform/flags/options.js';
import { splitWords } from '../../src/platform/flags/split.js';
import {
  listOf,
  oneOf,
  seed,
  text,
  valueType,
  wholeNumber,
} from '../../src/platform/flags/values.js';
import { alternatives, show } from '../../src/base/text/phrases.js';

/** Ten processes are started again in a minute at most: all replicas can be killed at once. */
const REPLICAS_MAX = 9;
const FRONTENDS_MAX = 9;
/** The workloads have names for so many users. */
const CLIENTS_MAX = 20;
const MINUTES_MAX = 24 * 60;

export const minutes = valueType(`a number above 0, at most ${MINUTES_MAX}`, (typed) => {
  const value = Number(typed);
  return /^\d+(?:\.\d{1,3})?$/.test(typed) && value > 0 && value <= MINUTES_MAX ? value : undefined;
});

export const FLAGS = {
  minutes: flag('--minutes N', 'how long to inject faults, for example 0.4', minutes).default(2),
  seed: flag('--seed N', 'determines the faults and the requests (default: random)', seed),
  replicas: flag('--replicas N', 'number of replicas', wholeNumber(1, REPLICAS_MAX)).default(3),
  frontends: flag('--frontends N', 'number of front ends', wholeNumber(1, FRONTENDS_MAX)).default(
    2,
  ),
  clients: flag('--clients N', 'number of clients', wholeNumber(1, CLIENTS_MAX)).default(6),
  service: flag(
    '--service',
    'the service; boards has merged tables',
    oneOf(['kv', 'movies', 'hungry', 'boards']),
  ).default('kv'),
  serve: toggle('--serve', 'run each replica with its own front end, as "hearsay serve"'),
  watches: toggle('--watches', 'let clients also watch some of their queries'),
  changes: toggle(
    '--changes',
    'keep history, and let a consumer that often crashes follow the change feed',
  ),
  secure: toggle('--secure', 'use a cluster key, tokens, and TLS on every connection'),
  states: flag(
    '--states KIND,…',
    'where the replicas keep their states, in turn: memory, disk or postgres',
    listOf(oneOf(['memory', 'disk', 'postgres'])),
  ).default(['memory']),
  flatMemory: toggle(
    '--flat-memory',
    'restart no process in the second half, and require flat memory',
  ),
  faults: flag(
    '--faults NAME,…',
    'kinds of faults (default: all that the replicas can survive)',
    listOf(text),
  ),
  keep: toggle('--keep', 'keep the history, data and logs of a successful run too'),
};

export type ChaosOptions = Required<Values<typeof FLAGS>>;

/** A kind of fault, as far as it can be chosen. */
export interface FaultChoice {
  readonly name: string;
  readonly replicasAtLeast: number;
}

export interface ReadFlagsInit {
  /** All kinds of faults that can be had here. */
  readonly faults: readonly FaultChoice[];
  /** When no seed is given. */
  readonly drawSeed: () => number;
}

/** Null asks for help. Throws HearsayError INVALID, with a message for people. */
export function readFlags(words: readonly string[], init: ReadFlagsInit): ChaosOptions | null {
  const given = splitWords('chaos', FLAGS, words);
  if (given.has('--help')) return null;
  const values = readValues(FLAGS, given);
  if (values.serve && (values.replicas < 2 || given.has('--frontends'))) {
    throw usageError('--serve needs two or more --replicas, and takes no --frontends');
  }
  return {
    ...values,
    frontends: values.serve ? values.replicas : values.frontends,
    seed: values.seed ?? init.drawSeed(),
    faults: faults(values.faults, init.faults, values.replicas),
  };
}

export const helpText = (faults: readonly FaultChoice[]): string =>
  helpOf('npm run chaos --', FLAGS, [
    'Injects faults into a cluster of real processes, and checks what its clients observe.',
    `Kinds of faults: ${faults.map(({ name }) => name).join(', ')}.`,
    'Exit status: 0 all guarantees held, 1 a guarantee failed or the run proved nothing, 2 wrong arguments.',
  ]);

function faults(
  wanted: readonly string[] | undefined,
  known: readonly FaultChoice[],
  replicas: number,
): readonly string[] {
  const possible = known.filter(({ replicasAtLeast }) => replicas >= replicasAtLeast);
  if (wanted === undefined) return possible.map(({ name }) => name);
  const chosen = [...new Set(wanted)];
  for (const name of chosen) {
    if (possible.some((kind) => kind.name === name)) continue;
    const kind = known.find((each) => each.name === name);
    if (kind !== undefined) {
      throw usageError(`${name} takes ${kind.replicasAtLeast} replicas or more, not ${replicas}`);
    }
    const names = known.map((each) => each.name);
    throw usageError(`there is no fault ${show(name)}; ${alternatives(name, names)}`);
  }
  return chosen;
}
