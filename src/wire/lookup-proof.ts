/**
 * An argument by which a front end vouches for the values that its lookup has found (rule A50). As an argument, it stays with those
 * values wherever a client keeps them. The next front end removes it, so no body has it.
 */

import type { Arguments } from './arguments.js';

export const LOOKUP_PROOF = '!found';

export function withoutProof(args: Arguments): Arguments {
  if (args[LOOKUP_PROOF] === undefined) return args;
  const { [LOOKUP_PROOF]: _, ...others } = args;
  return others;
}
