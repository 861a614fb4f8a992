/** Finds what keeps a body from all members while their builds differ. Front ends and replicas ask alike (rule I). */

import { compareNames, type Name } from '../../../base/ids.js';
import type { Arguments } from '../../../wire/arguments.js';
import { missingDefault, type OperationUse, type Signature, unstorableAt } from './signature.js';

export interface SignedMember {
  readonly name: Name;
  readonly signature: Signature;
}

export function upgradeRemedy(members: readonly { readonly name: Name }[]): string {
  const names = [...new Set(members.map(({ name }) => name))].sort(compareNames);
  return `upgrade or retire ${names.join(', ')}, then retry`;
}

/** Returns why some member cannot store these writes (rule N4), or null. */
export function whyUnstorable(
  members: readonly SignedMember[],
  args: Arguments,
  writes: string | null,
): string | null {
  const unable = members.flatMap(({ name, signature }) => {
    const what = unstorableAt(signature, args, writes);
    return what === null ? [] : [{ name, what }];
  });
  const [first] = unable;
  return first ? `not every member can store ${first.what} yet; ${upgradeRemedy(unable)}` : null;
}

/** Returns why only some members would fill a default into these parsed arguments (rule A24), or null. */
export function whyDefaultsDiffer(
  members: readonly SignedMember[],
  call: OperationUse,
): string | null {
  const missing = members.map(({ signature }) => missingDefault(signature, call));
  const argument = missing.find((each) => each !== null);
  const others = members.filter((_, at) => missing[at] !== argument);
  if (argument === undefined || others.length === 0) return null;
  return `not every member has the default for ${argument} of ${call.operation} yet; ${upgradeRemedy(others)}`;
}
