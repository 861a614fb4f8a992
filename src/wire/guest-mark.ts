/**
 * An argument that a front end adds to each query of a guest (rule A51). Only a public query accepts the mark, so no build
 * in which the query is not public can run it for a guest. Service code never sees the mark.
 */

import type { Arguments } from './arguments.js';

export const GUEST_MARK = '!guest';

export const isFromGuest = (args: unknown): boolean =>
  Object.hasOwn(Object(args) as object, GUEST_MARK);

export const withGuestMark = (args: Arguments): Arguments => ({ ...args, [GUEST_MARK]: true });

export function withoutGuestMark(args: Arguments): Arguments {
  const { [GUEST_MARK]: _, ...given } = args;
  return given;
}
