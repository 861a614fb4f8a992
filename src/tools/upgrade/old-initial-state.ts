/** Converts an import or a restore from which no member has started yet. */

import { readInitialState, writeInitialState } from '../../server/storage/initial-state.js';
import type { Surroundings } from '../cli/surroundings.js';
import { transferring } from '../cli/transfer.js';
import { convertImage, oldEditionOf } from './old-state.js';

/** Returns the statements that correct the rows, or null if there is nothing to convert. */
export async function convertInitialState(
  data: string,
  surroundings: Surroundings,
): Promise<readonly string[] | null> {
  const state = await readInitialState(data);
  const edition = state && (await oldEditionOf(state.service, state.database));
  if (state === null || edition === null) return null;
  return transferring(data, surroundings, async (transfer) => {
    const { image, corrections } = await convertImage(state.database, edition, transfer);
    await writeInitialState(data, { ...state, database: image });
    return corrections;
  });
}
