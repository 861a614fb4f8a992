/** Shows the sentence of a step, the rule behind the step, and the timestamps that the rule compares. */

import { ruleOf } from '../narration/rules.js';
import type { Player } from '../player.js';
import { isPlain } from '../script.js';
import type { Select } from './props.js';
import { Prose } from './prose.js';
import { VectorsView } from './vectors-view.js';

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
          {player.isScriptOver && kind !== 'lesson' ? <b>The prepared part is over. </b> : null}
          <Prose text={commentOf(player)} />
        </p>
      </div>
      <VectorsView scene={scene} vectors={vectors} />
      {received !== null && player.has('messages') && (
        <button type="button" onClick={() => select({ trip: received })}>
          Open message
        </button>
      )}
    </section>
  );
}

function commentOf({ step: { kind, topic }, situation, sequel, posed }: Player): string {
  if (topic !== null) return ruleOf(topic, isPlain(situation));
  if (kind === 'introduction' && posed === null) return situation.prompt;
  if (kind === 'introduction' && posed?.task.kind === 'goal')
    return 'Use the buttons below, and click links on the map. After an action, Next takes one step, and Skip runs on until no message travels.';
  if (kind === 'introduction')
    return 'The map and the cards below show the state before that. The run starts once you have answered.';
  if (sequel === null) return '';
  const more = isPlain(situation) ? '' : ` Chapter ${situation.chapter} of the course says more.`;
  return `Press Next for “${sequel.title}”.${more}`;
}
