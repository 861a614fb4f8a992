/** Shows the choice of situations, and the controls that move through time. */

import type { Player } from '../player.js';
import { SITUATIONS } from '../situations.js';
import { TermsButton } from './terms-button.js';

export interface Controlled {
  readonly player: Player;
  /** Changes the player, and redraws. */
  readonly change: (how: (player: Player) => void) => void;
}

export function ControlsView({ player, change }: Controlled) {
  const { stops, index, isPlaying, showsHeartbeats, timeline } = player;
  const position = stops.indexOf(index);
  const count = `Step ${position} of ${stops.length - 1}`;
  const elapsedMs = player.step.scene.nowMs - (timeline.steps[0]?.scene.nowMs ?? 0);
  return (
    <header class="controls">
      <h1>
        hearsay <small>playground</small>
      </h1>
      <select
        aria-label="Situation"
        value={timeline.plan.situation.name}
        onChange={({ currentTarget }) => {
          const situation = SITUATIONS[currentTarget.selectedIndex] ?? SITUATIONS[0];
          change(() => player.restart({ situation }));
        }}
      >
        {SITUATIONS.map(({ name, title }, place) => (
          <option value={name}>{`${place + 1}. ${title}`}</option>
        ))}
      </select>
      <div class="buttons">
        <button type="button" title="Left arrow" onClick={() => change(() => player.back())}>
          Back
        </button>
        <button
          type="button"
          class="play"
          title="Space"
          onClick={() => change(() => player.toggle())}
        >
          {isPlaying ? 'Pause' : 'Play'}
        </button>
        <button
          type="button"
          class="main"
          title="Right arrow"
          onClick={() => change(() => player.forward())}
        >
          Next
        </button>
      </div>
      <input
        type="range"
        aria-label="Step"
        aria-valuetext={count}
        max={stops.length - 1}
        value={position}
        onInput={({ currentTarget }) =>
          change(() => player.goTo(stops[currentTarget.valueAsNumber] ?? 0))
        }
      />
      <span class="count">
        {count}
        <small title="The address names the event, which counts hidden steps too">
          event {index}, {elapsedMs} ms
        </small>
      </span>
      <label>
        <input
          type="checkbox"
          checked={showsHeartbeats}
          onChange={() => change(() => (player.showsHeartbeats = !showsHeartbeats))}
        />{' '}
        Heartbeats
      </label>
      <button type="button" onClick={() => change(() => player.restart({}))}>
        Reset
      </button>
      <TermsButton label="Terms" />
    </header>
  );
}
