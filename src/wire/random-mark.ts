/**
 * An argument that makes an update's random numbers follow from its id alone, so that a device knows them before the
 * update has a stamp (rule A24). As an argument, the mark is part of the body in every message and file. Service code never sees it.
 */

import type { Arguments } from './arguments.js';

export const RANDOM_MARK = '!random';

export const isMarked = (args: Arguments): boolean => args[RANDOM_MARK] === true;

export const withMark = (args: Arguments): Arguments => ({ ...args, [RANDOM_MARK]: true });

export function withoutMark(args: Arguments): Arguments {
  if (!isMarked(args)) return args;
  const { [RANDOM_MARK]: _, ...given } = args;
  return given;
}
