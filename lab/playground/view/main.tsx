/** Renders the playground, and connects its player to the keyboard, the clock and the address. */

import { render } from 'preact';
import { useEffect, useReducer, useState } from 'preact/hooks';
import type { Action } from '../actions.js';
import { fragmentOf } from '../address.js';
import { REPLICAS } from '../cast.js';
import { Player } from '../player.js';
import { ClientsView } from './clients-view.js';
import { ControlsView } from './controls-view.js';
import { DetailsView, type Selection } from './details-view.js';
import { GuideView } from './guide-view.js';
import { MapView } from './map-view.js';
import { ReplicaView } from './replica-view.js';
import { StepView } from './step-view.js';
import { StoryView } from './story-view.js';

/** A step stays for about as long as it takes to read its sentence. */
const readingMs = (sentence: string): number => 600 + 25 * sentence.length;

/** Safari limits how often a page may change its address. */
const ADDRESS_DELAY_MS = 300;

function Playground({ player }: { player: Player }) {
  const [, redraw] = useReducer((count: number) => count + 1, 0);
  const [selection, select] = useState<Selection | null>(null);
  const change = (how: (player: Player) => void): void => {
    try {
      how(player);
    } catch (error) {
      player.isPlaying = false;
      player.trouble = `The run has stopped at a bug in hearsay (${String(error)}). Please report it with this page’s address and your last action.`;
    }
    // At the first step, the selection may belong to another situation.
    if (player.index === 0) select(null);
    redraw(null);
  };
  const act = (action: Action): void => change(() => player.act(action));
  const { step, isPlaying, trouble } = player;
  const fragment = fragmentOf(player.address);

  useEffect(() => {
    const onKey = (event: KeyboardEvent): void => {
      const how = commandOf(event);
      if (event.key === 'Escape') select(null);
      if (how === null) return;
      event.preventDefault();
      change(how);
    };
    const onLink = (): void => {
      select(null);
      change(() => player.follow(location.hash));
    };
    addEventListener('keydown', onKey);
    addEventListener('hashchange', onLink);
  }, [player]);

  useEffect(() => {
    if (!isPlaying) return;
    const timer = setTimeout(() => change(() => player.playOn()), readingMs(step.sentence));
    return () => clearTimeout(timer);
  }, [isPlaying, step]);

  useEffect(() => {
    // A damaged link stays in the address, where the reader can compare it.
    if (trouble !== null) return;
    const timer = setTimeout(() => history.replaceState(null, '', fragment), ADDRESS_DELAY_MS);
    return () => clearTimeout(timer);
  }, [fragment, trouble]);

  return (
    <>
      <div class="stage">
        <ControlsView player={player} change={change} />
        {trouble === null ? null : (
          <p class="trouble" role="alert">
            {trouble}
          </p>
        )}
        <StepView player={player} select={select} />
        <div class="network">
          <MapView player={player} selection={selection} select={select} act={act} />
          {selection === null ? (
            <StoryView player={player} goTo={(index) => change(() => player.goTo(index))} />
          ) : (
            <DetailsView player={player} selection={selection} select={select} act={act} />
          )}
        </div>
        <div class="processes">
          <ClientsView step={step} act={act} />
          {REPLICAS.map((name) => (
            <ReplicaView name={name} step={step} act={act} />
          ))}
        </div>
      </div>
      <GuideView player={player} change={change} />
    </>
  );
}

/** Returns what a key does, unless the focused control or the browser needs that key. */
function commandOf(event: KeyboardEvent): ((player: Player) => void) | null {
  const { key, target, altKey, ctrlKey, metaKey } = event;
  const isIn = (selector: string): boolean => target instanceof Element && target.matches(selector);
  if (altKey || ctrlKey || metaKey || isIn('[type=number]')) return null;
  if (key === 'ArrowRight') return (player) => player.forward();
  if (key === 'ArrowLeft') return (player) => player.back();
  if (key === ' ' && !isIn('button, input, select, [role=button]'))
    return (player) => player.toggle();
  return null;
}

const root = document.getElementById('playground');
if (root !== null) render(<Playground player={new Player(location.hash)} />, root);
