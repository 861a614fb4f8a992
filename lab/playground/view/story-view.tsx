/** Shows the steps so far in the page's space-time diagram. A click on a dot returns to its step. */

import { useLayoutEffect, useMemo, useRef } from 'preact/hooks';
import {
  coloursOf,
  draw,
  fitToScreen,
  labelWidthOf,
  nearestDot,
  pointOf,
  ring,
  type View,
} from '../../../src/tools/page/view/drawing.js';
import { Legend } from '../../../src/tools/page/view/legend.js';
import { REPLICAS } from '../cast.js';
import type { Player } from '../player.js';
import { type Story, storyOf } from '../story.js';
import { TermsButton } from './terms-button.js';

const ZOOM = 1.25;
/** Empty room at the right, for the caption of the latest dot. */
const AHEAD = 50;

/** The diagram is drawn for this size of type, and grows with the page's type on a large screen. */
const BASE_FONT_PX = 15;

const scaleOf = (canvas: HTMLCanvasElement): number =>
  Number.parseFloat(getComputedStyle(canvas).fontSize) / BASE_FONT_PX;

/** Keeps the latest dot in view. */
function latestOf(canvas: HTMLCanvasElement, { diagram }: Story): View {
  const scale = scaleOf(canvas);
  const [width, height] = [canvas.clientWidth / scale, canvas.clientHeight / scale];
  const labelWidth = labelWidthOf(diagram);
  const from = Math.max(0, diagram.width - (width - labelWidth - AHEAD) / ZOOM);
  return { from, zoom: ZOOM, width, height, labelWidth };
}

export function StoryView({ player, goTo }: { player: Player; goTo: (index: number) => void }) {
  const { timeline, index, step, showsHeartbeats } = player;
  const canvas = useRef<HTMLCanvasElement>(null);
  const story = useMemo(
    () =>
      storyOf(timeline.steps.slice(0, index + 1), (each) => each === step || player.isShown(each)),
    [step, showsHeartbeats],
  );

  useLayoutEffect(() => {
    const context = canvas.current?.getContext('2d');
    if (context == null) return;
    const paint = (): void => {
      const view = latestOf(context.canvas, story);
      const colours = coloursOf(context.canvas);
      const gone = REPLICAS.filter((name) => step.scene.replicas[name] === null);
      fitToScreen(context);
      const scale = scaleOf(context.canvas);
      context.scale(scale, scale);
      draw(context, story, view, null, colours, { gone, silent: [], cutOff: [] });
      const current = story.diagram.dots.find((dot) => story.indexOf(dot) === index);
      if (current !== undefined)
        ring(context, ...pointOf(story.diagram, view, current), colours.text);
    };
    paint();
    const sizes = new ResizeObserver(paint);
    const theme = matchMedia('(prefers-color-scheme: dark)');
    sizes.observe(context.canvas);
    theme.addEventListener('change', paint);
    return () => {
      sizes.disconnect();
      theme.removeEventListener('change', paint);
    };
  }, [story]);

  return (
    <section class="card story" aria-label="Steps so far">
      <canvas
        ref={canvas}
        role="img"
        aria-label="Space-time diagram of the steps so far"
        onClick={({ currentTarget, offsetX, offsetY }) => {
          const [view, scale] = [latestOf(currentTarget, story), scaleOf(currentTarget)];
          const dot = nearestDot(story.diagram, view, offsetX / scale, offsetY / scale);
          if (dot !== null) goTo(story.indexOf(dot));
        }}
      />
      <footer>
        <TermsButton label="Key to the dots" />
        <Legend />
      </footer>
    </section>
  );
}
