/** Shows an opened message, or the controls and the messages of a link. */

import { useLayoutEffect, useRef } from 'preact/hooks';
import type { Action } from '../actions.js';
import { type Link, linkIndexOf, LINKS } from '../cast.js';
import { contentsOf } from '../message-contents.js';
import type { Player } from '../player.js';
import { labelOfTrip, type Trip } from '../trips.js';
import { shownTrips } from './map-view.js';
import type { Select, Selection } from './props.js';
import { Prose } from './prose.js';
import { VectorsView } from './vectors-view.js';

interface Props {
  readonly player: Player;
  readonly selection: Selection;
  readonly select: Select;
  readonly act: (action: Action) => void;
}

const titleOf = (trip: Trip): string => `${labelOfTrip(trip)} from ${trip.from} to ${trip.to}`;

export function DetailsView({ player, selection, select, act }: Props) {
  const section = useRef<HTMLElement>(null);
  const opener = useRef<Element | null>(null);
  // The focus follows the selection, and returns to the control that made the selection.
  useLayoutEffect(() => {
    if (
      section.current?.contains(document.activeElement) !== true &&
      document.activeElement !== document.body
    )
      opener.current = document.activeElement;
    section.current?.focus();
  }, [selection]);
  useLayoutEffect(() => () => (opener.current as HTMLElement | null)?.focus(), []);

  const title =
    'link' in selection
      ? `Link between ${selection.link.join(' and ')}`
      : `Message: ${titleOf(selection.trip)}`;
  return (
    <section class="card details" aria-label={title} tabIndex={-1} ref={section}>
      <h2>
        <Prose text={title} />
      </h2>
      {'link' in selection ? (
        <LinkDetails {...{ player, select, act }} link={selection.link} />
      ) : (
        <MessageDetails {...{ player, select, act }} trip={selection.trip} />
      )}
      <button type="button" class="close" title="Escape" onClick={() => select(null)}>
        Close
      </button>
    </section>
  );
}

const CHANGES = [
  ['open', 'open', 'Open'],
  ['hold', 'held', 'Hold'],
  ['cut', 'cut', 'Cut'],
] as const;

function LinkDetails({ player, link, select, act }: Omit<Props, 'selection'> & { link: Link }) {
  const index = LINKS.indexOf(link);
  const now = player.step.scene.links[index];
  const trips = shownTrips(player).filter(
    (trip) => player.has('messages') && linkIndexOf(trip) === index,
  );
  return (
    <>
      <div class="buttons">
        {CHANGES.map(([verb, state, label]) => (
          <button
            type="button"
            class={state === now ? 'on' : ''}
            aria-pressed={state === now}
            onClick={() => state !== now && act({ verb, link })}
          >
            {label}
          </button>
        ))}
      </div>
      <p class="hint">A held link delays its messages until you open it. A cut link loses them.</p>
      <div class="buttons trips">
        {trips.map((trip) => (
          <button type="button" key={trip.id} onClick={() => select({ trip })}>
            {titleOf(trip)}
          </button>
        ))}
      </div>
    </>
  );
}

function MessageDetails({ player, trip, select, act }: Omit<Props, 'selection'> & { trip: Trip }) {
  const { scene } = player.step;
  const mayDrop =
    player.has('drop') && !trip.isRoutine && scene.trips.some(({ id }) => id === trip.id);
  const drop = (): void => {
    act({ verb: 'drop', message: trip.id });
    select(null);
  };
  const { vectors, fields } = contentsOf(scene, trip.parcel);
  return (
    <>
      {mayDrop && (
        <div class="buttons">
          <button type="button" onClick={drop}>
            Drop this message
          </button>
        </div>
      )}
      <div class="contents" tabIndex={0}>
        <VectorsView scene={scene} vectors={vectors} />
        <dl>
          {fields.map(([name, text]) => (
            <div>
              <dt>{name}</dt> <dd>{text}</dd>
            </div>
          ))}
        </dl>
      </div>
    </>
  );
}
