/** Draws the help page: the keys for this service, and a legend of words and colours. */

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
  return [...keys, [span('Words and colours', 'strong')], ...legend(width)];
}

function legend(width: number): Line[] {
  const entries: readonly (readonly [Line[number], string])[] = [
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
      span('*3', 'warning'),
      'inside a replica: a dependency that the value timestamp does not cover',
    ],
  ];
  return entries.flatMap(([word, meaning]) =>
    wrap(meaning, width - KEY_WIDTH - 2, 'faint').map((line, index): Line => {
      const lead = index === 0 ? word.text : '';
      return [span('  '), span(pad(lead, KEY_WIDTH), word.role), ...line];
    }),
  );
}
