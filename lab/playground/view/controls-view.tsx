/** Shows the choice of situations and exercises, and the controls that move through time. */

import type { ButtonHTMLAttributes } from 'preact';
import { EXERCISES } from '../exercises/index.js';
import { PARTS, SITUATIONS } from '../situations.js';
import { openGuide } from './guide-view.js';
import type { Controlled } from './props.js';

/** The names of the exercises that the student has solved. */
type Props = Controlled & { readonly solved: ReadonlySet<string> };

/** A front end and the manual's site serve the playground beside their first page. A saved copy stands alone. */
const IS_SERVED = location.protocol !== 'file:' && /\/playground(\.html)?$/.test(location.pathname);

export function ControlsView({ player, change, solved }: Props) {
  const { stops, index, isPlaying, showsHeartbeats, posed, awaitsAnswer, situation } = player;
  const position = stops.indexOf(index);
  const count = `Step ${position} of ${stops.length - 1}`;
  const isInteractive = player.has('diagram');
  const button = (
    label: string,
    title: string,
    how: () => void,
    more: ButtonHTMLAttributes = {},
  ) => (
    <button
      type="button"
      title={title}
      disabled={awaitsAnswer}
      onClick={() => change(how)}
      {...more}
    >
      {label}
    </button>
  );
  const stepping = { 'data-repeats': true, disabled: awaitsAnswer };
  const firstExercise =
    EXERCISES.find(({ chapter }) => chapter === situation.chapter) ?? EXERCISES[0];
  return (
    <header class="controls">
      <h1>
        hearsay <small>playground</small>
      </h1>
      <Choice {...{ player, change, solved }} />
      <div class="buttons transport">
        {button('Back', 'Left arrow', () => player.previous(), {
          ...stepping,
          disabled: index === 0 && player.prequel === null,
        })}
        {button(isPlaying ? 'Pause' : 'Play', 'Space', () => player.toggle(), { class: 'play' })}
        {button('Next', 'Right arrow', () => player.next(), { ...stepping, class: 'main' })}
        {isInteractive && button('Skip', 'Step on until no message travels', () => player.skip())}
      </div>
      {isInteractive && (
        <input
          type="range"
          aria-label="Step"
          aria-valuetext={count}
          disabled={awaitsAnswer}
          max={stops.length - 1}
          value={position}
          onInput={({ currentTarget }) =>
            change(() => player.goTo(stops[currentTarget.valueAsNumber] ?? 0))
          }
        />
      )}
      <span class="count">
        {situation.end === null || awaitsAnswer ? `Step ${position}` : count}
      </span>
      {player.has('heartbeats') && (
        <label>
          <input
            type="checkbox"
            checked={showsHeartbeats}
            onChange={() => change(() => (player.showsHeartbeats = !showsHeartbeats))}
          />{' '}
          Heartbeats
        </label>
      )}
      {isInteractive && button('Reset', 'Undo your actions and your answer', () => player.reset())}
      {posed === null && firstExercise !== undefined && (
        <button type="button" onClick={() => change(() => player.beginExercise(firstExercise))}>
          Exercises
        </button>
      )}
      <button type="button" onClick={openGuide}>
        Help
      </button>
      {IS_SERVED && <a href="./">{document.body.dataset['home'] ?? 'Demo'}</a>}
    </header>
  );
}

const CHAPTERS = [...new Set(EXERCISES.map(({ chapter }) => chapter))];

function Choice({ player, change, solved }: Props) {
  const choose = (name: string): void => {
    const situation = SITUATIONS.find((each) => each.name === name);
    const exercise = EXERCISES.find((each) => `exercise ${each.name}` === name);
    if (situation !== undefined) player.begin(situation);
    if (exercise !== undefined) player.beginExercise(exercise);
  };
  return (
    <select
      aria-label="Situation"
      value={`${player.posed === null ? '' : 'exercise '}${player.situation.name}`}
      onChange={({ currentTarget }) => change(() => choose(currentTarget.value))}
    >
      {PARTS.map(({ title, situations }) => (
        <optgroup label={title}>
          {situations.map((each) => (
            <option value={each.name}>{`${SITUATIONS.indexOf(each) + 1}. ${each.title}`}</option>
          ))}
        </optgroup>
      ))}
      {CHAPTERS.map((chapter) => (
        <optgroup label={`Exercises for chapter ${chapter} of the course`}>
          {EXERCISES.filter((each) => each.chapter === chapter).map((each) => (
            <option value={`exercise ${each.name}`}>
              {`E${EXERCISES.indexOf(each) + 1}. ${each.title}${solved.has(each.name) ? ' ✓' : ''}`}
            </option>
          ))}
        </optgroup>
      ))}
    </select>
  );
}
