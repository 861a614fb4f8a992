/** Decides which updates of a service may have the mark for final random numbers (rule A24). */

import type { Arguments } from '../../wire/arguments.js';
import { isMarked, withoutMark } from '../../wire/random-mark.js';
import type { Service } from '../service/define.js';

/** Only a device needs the mark, and a device shows only causal updates. */
export const acceptsMark = (service: Service, operation: string): boolean =>
  service.scopes !== undefined && service.orderingOf(operation) === 'causal';

/** Returns the same object unless the update has a mark that it may have. Any other mark is an unknown argument. */
export const argumentsForSchema = (
  service: Service,
  { operation, args }: { readonly operation: string; readonly args: Arguments },
): Arguments => (isMarked(args) && acceptsMark(service, operation) ? withoutMark(args) : args);
