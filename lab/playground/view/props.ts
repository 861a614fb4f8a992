/** The properties that several views share. */

import type { Link } from '../cast.js';
import type { Player } from '../player.js';
import type { Trip } from '../trips.js';

export interface Controlled {
  readonly player: Player;
  /** Changes the player, and redraws. */
  readonly change: (how: (player: Player) => void) => void;
}

export type Selection = { readonly link: Link } | { readonly trip: Trip };
export type Select = (selection: Selection | null) => void;
