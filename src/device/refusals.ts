/** Deletes everything that a device keeps of the scopes to which its right has ended (rules A42, A45). */

import { HearsayError } from '../base/errors.js';
import { ROWS } from '../base/rows/rows-query.js';
import type { TabContext } from '../offline/context.js';
import type { CachedAnswer } from '../offline/log/state.js';
import { partNamesIn } from './group.js';
import { namesOf } from './storage/lenders.js';
import type { LocalService } from './local-service.js';
import type { RowStorage } from './storage/row-storage.js';

interface Device {
  readonly context: TabContext;
  readonly service: LocalService;
  readonly storage: RowStorage;
}

/** Deletes each group and each cached answer that has one of these parts. Resolves with false if the storage fails. */
export async function forgetParts(device: Device, refused: readonly string[]): Promise<boolean> {
  const { context, storage } = device;
  const isRefused = (parts: readonly string[]): boolean =>
    parts.some((part) => refused.includes(part));
  const answers = [...context.journal.state.answers];
  // Without their answers, no tab shows the other groups or stores them again.
  for (const [key, answer] of answers)
    if (isRefused(partsOf(device, answer)))
      await context.journal.appendAnswer({ kind: 'query-refused', key }).catch(ignoreHearsayError);
  const groups = (await storage.names()).filter((name) => isRefused(partNamesIn(name)));
  return groups.length === 0 || storage.drop(groups);
}

/** A local query has a cached answer of its own if the cluster has answered in the device's place. */
function partsOf({ service, context }: Device, answer: CachedAnswer): readonly string[] {
  if (answer.operation === ROWS.name) return namesOf(answer).partNames;
  try {
    return (
      service.callOf(answer.operation, answer.args, context.options.user)?.group.partNames ?? []
    );
  } catch (error) {
    ignoreHearsayError(error);
    return [];
  }
}

/** The storage cannot be read, or the arguments belong to another build. The next check of the right tries again. */
function ignoreHearsayError(error: unknown): void {
  if (!(error instanceof HearsayError)) throw error;
}
