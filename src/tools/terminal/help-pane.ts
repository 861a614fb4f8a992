/** Draws the help page: first steps, the keys for this service, and a legend of words and colours. */

import { hasFilms } from '../films/films.js';
import { keymapOf } from './keymap.js';
import { type Line, pad, span, wrap } from './line.js';
import type { State } from './state.js';

const KEY_WIDTH = 22;

export function helpLines(state: State, width: number): Line[] {
  const keys = keymapOf(state).flatMap(({ title, bindings }): Line[] => [
    [span(title, 'focus')],
    ...bindings.map(
      ({ shown, about }): Line => [
        span(`  ${pad(shown, KEY_WIDTH)}`, 'strong'),
        span(about, 'faint'),
      ],
    ),
    [],
  ]);
  return [
    [span('First steps', 'strong')],
    ...entryLines(state.shop === null ? FIRST_STEPS : FIRST_ORDER, width),
    ...entryLines(CLUSTER_STEPS, width),
    [],
    [span('A first experiment: a stale replica', 'strong')],
    ...entryLines(experimentOf(state), width),
    [],
    [span('The status line', 'strong')],
    ...entryLines(STATUS_LINE, width),
    [],
    ...keys,
    [span('Words and colours', 'strong')],
    ...legend(width),
  ];
}

type Entry = readonly [word: Line[number], meaning: string];

const step = (keys: string, meaning: string): Entry => [span(keys, 'strong'), meaning];

const FIRST_STEPS = [
  step('Up, Down, Enter', 'choose an operation, fill in its form, and run it'),
  step('4', 'browse the gossip, with every message of an update'),
];
const FIRST_ORDER = [
  step('Enter, then 2', 'add a dish, and go to the checkout'),
  step('a, F4', 'show all operations, and the gossip'),
];
const CLUSTER_STEPS = [
  step('s, F5', 'cut a replica off, kill it, or set it OFFLINE'),
  step('i, F6', 'look inside a replica'),
];

function experimentOf(state: State): Entry[] {
  const update = hasFilms(state) ? 'rate a film' : 'run a query and an update';
  return [
    step('1. s, x, Esc', 'cut the selected replica off (needs hearsay up)'),
    step(
      `2. ${hasFilms(state) ? 'rate' : 'an update'}`,
      `${update}: that replica's timestamp falls behind`,
    ),
    step(
      `3. ${state.shop === null ? 'F7' : 's, F7'}`,
      'let that replica answer a query: it waits, fetches what you have seen, and gives the current answer',
    ),
  ];
}

const STATUS_LINE = [
  step('user, via', 'your user, and the front end that this client uses'),
  step('level auto → fresh', 'the consistency that you ask for (F2), and that of the last answer'),
  step('copies 2', 'how many replicas stored your last update before it was acknowledged'),
  step(
    'seen order:8 rm-1:2',
    "this client's timestamp: it has seen 8 of the primary's decisions, and 2 updates that rm-1 accepted",
  ),
  step('no updates seen', 'all answers so far came from the initial data'),
];

function legend(width: number): Line[] {
  const entries: readonly Entry[] = [
    [span('query', 'query'), 'reads data'],
    [span('update', 'update'), 'changes data exactly once at every replica'],
    [
      span('forced update', 'update'),
      'runs in the same sequence at all replicas, set by the primary; may be refused',
    ],
    [span('fresh', 'good'), 'the answer reflects every update acknowledged with 2 copies'],
    [
      span('causal', 'warning'),
      'the answer reflects all you have read or written (green if you asked for causal)',
    ],
    [
      span('2 copies', 'good'),
      'the number of replicas with the update on disk (yellow if only one)',
    ],
    [span('REFUSED', 'bad'), 'errors; "outcome unknown": the update may have taken effect'],
    [span('at rm-1:12'), 'a timestamp: includes the first 12 updates that rm-1 accepted'],
    [
      span('rm-1:12→13'),
      'a timestamp that moves: the replica has executed one more record of rm-1',
    ],
    [span('order:6'), "in a timestamp: counts the primary's decisions"],
    [
      span('*3', 'warning'),
      'inside a replica: a dependency that the value timestamp does not cover',
    ],
  ];
  return entryLines(entries, width);
}

function entryLines(entries: readonly Entry[], width: number): Line[] {
  return entries.flatMap(([word, meaning]) =>
    wrap(meaning, width - KEY_WIDTH - 2, 'faint').map((line, index): Line => {
      const lead = index === 0 ? word.text : '';
      return [span('  '), span(pad(lead, KEY_WIDTH), word.role), ...line];
    }),
  );
}
