/**
 * Lets a branch that was closed during a rotation recognise the office by its new key (rule M7). Each key signs its
 * successor, and the key file keeps that signature after the old key is deleted.
 */

import { derivedPair, isSignedBy } from '../key-pairs.js';
import type { SharedKey } from '../shared-keys.js';

/** The old public key, the new public key, and the old key's signature. */
export type Succession = readonly [string, string, string];

/** A comment, because the same file holds the keys. */
const LINE = /^# keep for closed branches: ([\w-]{43}) ([\w-]{43}) ([\w-]{86})$/;

export function successionLine(old: SharedKey, next: SharedKey): string {
  const signer = derivedPair(old, 'office');
  const { publicKey } = derivedPair(next, 'office');
  return `# keep for closed branches: ${signer.publicKey} ${publicKey} ${signer.sign(signed(publicKey))}`;
}

export const isSuccessionLine = (line: string): boolean => LINE.test(line.trim());

export const readSuccessions = (text: string): Succession[] =>
  text.split('\n').flatMap((line): Succession[] => {
    const [, old, next = '', signature = ''] = LINE.exec(line.trim()) ?? [];
    return old === undefined ? [] : [[old, next, signature]];
  });

/** Returns the trusted public keys and all their successors. The successions come oldest first. */
export function withSuccessors(
  trusted: readonly string[],
  successions: readonly Succession[],
): ReadonlySet<string> {
  const keys = new Set(trusted);
  for (const [old, next, signature] of successions)
    if (keys.has(old) && isSignedBy(old, signed(next), signature)) keys.add(next);
  return keys;
}

const signed = (publicKey: string): string => JSON.stringify(['hearsay-successor-1', publicKey]);
