/** Keeps what the page shows in the browser's history, so that Back and a reload return there. */

import { useEffect, useState } from 'preact/hooks';
import { isSame } from '../../../base/json/same-values.js';
import type { Filter, Sorting } from '../table-statements.js';
import { EMPTY_FILTER } from './filters-view.js';

export interface Place {
  readonly screen: 'shop' | 'cluster';
  /** Null until the user chooses, as is the table. */
  readonly tab: string | null;
  readonly table: string | null;
  readonly showsSql: boolean;
  readonly filters: readonly Filter[];
  readonly sorting: Sorting | null;
  /** The offsets of the pages up to the wanted page. Pages of large rows are shorter. */
  readonly offsets: readonly number[];
}

export interface Navigation {
  readonly place: Place;
  readonly go: (change: Partial<Place>) => void;
}

export const ALL_ROWS = { filters: [EMPTY_FILTER], sorting: null, offsets: [0] };

const FIRST: Place = { screen: 'shop', tab: null, table: null, showsSql: false, ...ALL_ROWS };

const storedPlace = (): Place | null => history.state as Place | null;

export function usePlace(): Navigation {
  const [place, setPlace] = useState(() => storedPlace() ?? FIRST);
  useEffect(() => {
    // A link within the page makes an entry without a place.
    const follow = (): void => {
      const stored = storedPlace();
      if (stored === null) history.replaceState(place, '');
      else setPlace(stored);
    };
    if (storedPlace() === null) follow();
    addEventListener('popstate', follow);
    return () => removeEventListener('popstate', follow);
  }, [place]);
  // An answer may call this long after its render.
  const go = (change: Partial<Place>): void => {
    const next = { ...(storedPlace() ?? place), ...change };
    if (isSame(next, storedPlace())) return;
    history.pushState(next, '');
    setPlace(next);
  };
  return { place, go };
}
