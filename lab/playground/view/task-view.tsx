/** Shows an exercise's question or goal, takes the student's answer, and shows the verdict. */

import { useLayoutEffect, useRef } from 'preact/hooks';
import { type Answer, ANSWER_MAX, type Posed, type Prediction } from '../exercises/exercise.js';
import { EXERCISES } from '../exercises/index.js';
import type { Verdict } from '../exercises/verdict.js';
import type { Controlled } from './props.js';
import { Prose } from './prose.js';

type Props = Controlled & { readonly posed: Posed; readonly verdict: Verdict };

export function TaskView({ player, change, posed: { exercise, situation, task }, verdict }: Props) {
  const status = useRef<HTMLParagraphElement>(null);
  const section = useRef<HTMLElement>(null);
  // The button that has opened this exercise may be gone.
  useLayoutEffect(() => {
    if (document.activeElement === document.body) section.current?.focus({ preventScroll: true });
  }, []);
  const place = EXERCISES.indexOf(exercise);
  const following = EXERCISES[place + 1];
  const { state, heading, reason } = verdict;
  // On a phone, the student's buttons are far below the verdict.
  useLayoutEffect(() => {
    if (state !== 'open') status.current?.scrollIntoView({ block: 'nearest' });
  }, [state]);
  const give = (answer: Answer): void => {
    change(() => (player.answer = answer));
    // The answer disables the control that has the focus.
    status.current?.focus();
  };
  return (
    <section class="card task" data-state={state} aria-label="Exercise" tabIndex={-1} ref={section}>
      <p class="prompt">
        <Prose text={situation.prompt} />
      </p>
      {task.kind === 'prediction' && (
        <AnswerForm key={player.answer === null} task={task} answer={player.answer} give={give} />
      )}
      <p class="verdict" role="status" tabIndex={-1} ref={status}>
        <b>
          <Prose text={heading} />
        </b>{' '}
        {player.step.kind !== 'lesson' && <Prose text={reason} />}
        {player.answer !== null && player.index === 0 && ' Press Next to watch it.'}
      </p>
      {task.kind === 'goal' && state !== 'solved' && (
        <details>
          <summary>Hint</summary>
          <Prose text={task.hint} />
        </details>
      )}
      <footer>
        <small>
          Exercise {place + 1} of {EXERCISES.length}, variant {player.timeline.plan.seed}
        </small>
        <button
          type="button"
          class={state === 'failed' && task.kind === 'prediction' ? 'main' : ''}
          onClick={() => change(() => player.beginExercise(exercise))}
        >
          Another variant
        </button>
        {following !== undefined && (
          <button
            type="button"
            class={state === 'solved' ? 'main' : ''}
            onClick={() => change(() => player.beginExercise(following))}
          >
            Next exercise
          </button>
        )}
      </footer>
    </section>
  );
}

interface FormProps {
  readonly task: Prediction;
  readonly answer: Answer | null;
  readonly give: (answer: Answer) => void;
}

function AnswerForm({ task: { form, labels }, answer, give }: FormProps) {
  const isGiven = answer !== null;
  if (form === 'options') {
    return (
      <div class="buttons options">
        {labels.map((label, option) => (
          <button
            type="button"
            aria-pressed={answer?.[0] === option}
            disabled={isGiven}
            onClick={() => give([option])}
          >
            {label}
          </button>
        ))}
      </div>
    );
  }
  return (
    <form
      onSubmit={(event) => {
        event.preventDefault();
        give(
          [...event.currentTarget.querySelectorAll('input')].map((input) => input.valueAsNumber),
        );
      }}
    >
      {labels.map((label, field) => (
        <label>
          {label}
          <input
            type="number"
            required
            min={0}
            max={ANSWER_MAX}
            disabled={isGiven}
            defaultValue={answer?.[field] ?? ''}
          />
        </label>
      ))}
      <button type="submit" class="main" disabled={isGiven}>
        Check
      </button>
    </form>
  );
}
