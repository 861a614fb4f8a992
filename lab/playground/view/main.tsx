/** Renders the playground, and connects its player to the keyboard, the clock and the address. */

import { render } from 'preact';
import { useEffect, useReducer, useRef, useState } from 'preact/hooks';
import { orElse } from '../../../src/base/or-else.js';
import { ignoreDoubleClicks } from '../../../src/tools/page/view/double-clicks.js';
import type { Action } from '../actions.js';
import { fragmentOf } from '../address.js';
import { REPLICAS } from '../cast.js';
import { Player } from '../player.js';
import { ClientsView } from './clients-view.js';
import { ControlsView } from './controls-view.js';
import { DetailsView } from './details-view.js';
import { DiagramView } from './diagram-view.js';
import { GuideView } from './guide-view.js';
import { MapView } from './map-view.js';
import type { Selection } from './props.js';
import { ReplicaView } from './replica-view.js';
import { StepView } from './step-view.js';
import { TaskView } from './task-view.js';

/** A step stays for about as long as it takes to read its sentence. */
const readingMs = (sentence: string): number => 600 + 25 * sentence.length;

/** Safari limits how often a page may change its address. */
const ADDRESS_DELAY_MS = 300;

const VARIANTS = 9999;

const SOLVED_KEY = 'hearsay-solved';

function Playground({ player }: { player: Player }) {
  const [, redraw] = useReducer((count: number) => count + 1, 0);
  const [selection, select] = useState<Selection | null>(null);
  const change = (how: (player: Player) => void): void => {
    const { situation } = player;
    try {
      how(player);
    } catch (error) {
      player.isPlaying = false;
      player.problem = `The run has stopped at a bug in hearsay (${String(error)}). Please report it with this page’s address and your last action.`;
    }
    if (player.index === 0 || player.situation !== situation) select(null);
    if (player.situation !== situation) scrollTo(0, 0);
    redraw(null);
  };
  const act = (action: Action): void => change(() => player.act(action));
  const { step, isPlaying, problem, posed, verdict } = player;
  const solved = useSolved(verdict?.state === 'solved' ? player.situation.name : null);
  useAddress(player);

  useEffect(() => {
    const onKey = (event: KeyboardEvent): void => {
      const how = commandOf(event);
      if (event.key === 'Escape') select(null);
      if (how === null) return;
      event.preventDefault();
      change(how);
    };
    const onLink = ({ newURL }: HashChangeEvent): void => {
      select(null);
      // The address may have been rewritten since the event was queued.
      change(() => player.follow(new URL(newURL).hash));
    };
    addEventListener('keydown', onKey);
    addEventListener('hashchange', onLink);
  }, [player]);

  useEffect(() => {
    if (!isPlaying) return;
    const timer = setTimeout(() => change(() => player.playOn()), readingMs(step.sentence));
    return () => clearTimeout(timer);
  }, [isPlaying, step]);

  const size = player.has('inside') ? 'dense' : player.has('diagram') ? 'airy' : 'large';
  return (
    <>
      <div class={`stage ${size}`}>
        <ControlsView player={player} change={change} solved={solved} />
        {problem === null ? null : (
          <p class="problem" role="alert">
            {problem}
          </p>
        )}
        <div class="lead">
          <StepView player={player} select={select} />
          {posed === null || verdict === null ? null : (
            <TaskView key={posed} {...{ player, change, posed, verdict }} />
          )}
        </div>
        <div class="network">
          <MapView player={player} selection={selection} select={select} act={act} />
          {selection !== null ? (
            <DetailsView player={player} selection={selection} select={select} act={act} />
          ) : player.has('diagram') ? (
            <DiagramView player={player} goTo={(index) => change(() => player.goTo(index))} />
          ) : null}
        </div>
        <div class="processes">
          <ClientsView player={player} act={act} />
          {REPLICAS.filter((name) => name in step.scene.replicas).map((name) => (
            <ReplicaView key={name} name={name} player={player} act={act} />
          ))}
        </div>
      </div>
      <GuideView player={player} change={change} />
    </>
  );
}

/** Returns the solved exercises, which this browser remembers if it allows storage. Adds `latest`. */
function useSolved(latest: string | null): ReadonlySet<string> {
  const [solved] = useState(() => new Set(storedSolved()));
  if (latest !== null && !solved.has(latest)) {
    // Another tab may have solved others meanwhile.
    for (const name of [...storedSolved(), latest]) solved.add(name);
    orElse(() => localStorage.setItem(SOLVED_KEY, JSON.stringify([...solved])), undefined);
  }
  return solved;
}

const storedSolved = (): readonly string[] =>
  orElse(() => [...(JSON.parse(localStorage.getItem(SOLVED_KEY) ?? '[]') as string[])], []);

/** Keeps the run in the address. Each situation gets its own entry in the browser's history. */
function useAddress({ address, situation, problem }: Player): void {
  const fragment = fragmentOf(address);
  const written = useRef({ situation, hash: location.hash });
  useEffect(() => {
    // A damaged link stays in the address, where the reader can compare it.
    if (problem !== null) return;
    const timer = setTimeout(() => {
      // A followed link has its entry already.
      const isNew =
        written.current.situation !== situation && written.current.hash === location.hash;
      history[isNew ? 'pushState' : 'replaceState'](null, '', fragment);
      written.current = { situation, hash: location.hash };
    }, ADDRESS_DELAY_MS);
    return () => clearTimeout(timer);
  }, [fragment, problem]);
}

/** Returns what a key does, unless the focused control or the browser needs that key. */
function commandOf(event: KeyboardEvent): ((player: Player) => void) | null {
  const { key, target, altKey, ctrlKey, metaKey, repeat } = event;
  const isIn = (selector: string): boolean =>
    target instanceof Element && target.closest(selector) !== null;
  if (altKey || ctrlKey || metaKey || isIn('[type=number], dialog')) return null;
  // A key that is held down stays within its situation.
  if (key === 'ArrowRight') return (player) => (repeat && player.sequel !== null) || player.next();
  if (key === 'ArrowLeft') return (player) => (repeat && player.index === 0) || player.previous();
  if (key === ' ' && !isIn('button, input, select, summary, [role=button]'))
    return (player) => player.toggle();
  return null;
}

const drawVariant = (): number => 1 + Math.floor(Math.random() * VARIANTS);

ignoreDoubleClicks();
const root = document.getElementById('playground');
if (root !== null) render(<Playground player={new Player(location.hash, drawVariant)} />, root);
