/**
 * A device in edition 2. The cluster chooses an update's time and defaults, and ignores the edit of a missing row. So the
 * device guesses which values are ids and keys. Released programs rely on these guesses: keep them, and add none.
 */

import type { DeviceEdition } from '../../edition.js';
import { GuessedUpdate } from './guessed-update.js';
import { NewRowGuard } from './new-row-guard.js';
import { canStandIn } from './stand-in.js';

export const GUESSES: DeviceEdition = {
  inputsOf: (update) => new GuessedUpdate(update),
  guardOf: (tab) => new NewRowGuard(tab),
  canStandIn,
  // Programs rely on the error VERSION.
  translatesReused: false,
};
