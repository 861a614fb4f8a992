/** Shows the sentence of a step, the rule behind the step, and the timestamps that the rule compares. */

import type { Player } from '../player.js';
import { RULES } from '../rules.js';
import type { Step } from '../timeline.js';
import type { Select } from './details-view.js';
import { Prose } from './prose.js';
import { VectorsView } from './vectors-view.js';

const HINTS: Partial<Record<Step['kind'], string>> = {
  introduction:
    'Press Next or the right arrow key. At any step, you can open a message, change a link, or kill a replica. The button Terms explains the words and the diagram.',
  lesson:
    'Choose the next situation, or go back and change what happens. Next lets the cluster run on.',
};

/** A sentence with more characters gets smaller type, so that it fits into two lines. */
const LONG_SENTENCE = 130;

export function StepView({ player, select }: { player: Player; select: Select }) {
  const { kind, topic, sentence, scene, vectors, received } = player.step;
  return (
    <section class="card step" data-kind={kind} data-topic={topic} aria-label="This step">
      <div aria-live="polite">
        <p class={`sentence ${sentence.length > LONG_SENTENCE ? 'long' : ''}`}>
          <Prose text={sentence} />
        </p>
        <p class="rule">
          {player.isScriptOver ? <b>The prepared part is over. </b> : null}
          {topic === null ? HINTS[kind] : RULES[topic]}
        </p>
      </div>
      <VectorsView scene={scene} vectors={vectors} />
      {received === null ? null : (
        <button type="button" onClick={() => select({ trip: received })}>
          Open message
        </button>
      )}
    </section>
  );
}
