/** Judges every answer that one tab gives about one room (rules A40 to A45). */

import { DIGEST_DIGITS } from '../../../src/base/digest.js';
import { numberIn, sessionIn } from '../../../src/offline/log/state.js';
import { type Deed, type Item, PLAIN_SHADE, type Room } from './rooms-service.js';

/** `tag` names the update whose loss or failure would excuse the answer. */
export type Suspect = (what: string, tag?: string) => void;

/** The device knows no digest, so a predicted stamp ends with the session. */
export const isPredicted = ({ id, stamp }: Deed): boolean =>
  !stamp.slice(0, -DIGEST_DIGITS).endsWith(sessionIn(id));

export class RoomScreen {
  /** The updates that every further answer must include. */
  readonly expected: Set<string>;
  readonly #hasShades: boolean;
  readonly #suspect: Suspect;

  constructor(expected: Iterable<string>, hasShades: boolean, suspect: Suspect) {
    this.#hasShades = hasShades;
    this.expected = new Set(expected);
    this.#suspect = suspect;
  }

  /** Returns the updates that the answer has from the cluster. */
  check({ items, deeds }: Room): Deed[] {
    const shown = new Set(deeds.map(({ tag }) => tag));
    for (const tag of this.expected) if (!shown.has(tag)) this.#suspect(`no ${tag}`, tag);
    for (const { tag, runs } of deeds) if (runs !== 1) this.#suspect(`${tag} ${runs} times`);
    const confirmed = deeds
      .filter((deed) => !isPredicted(deed))
      .sort((one, other) => (one.stamp < other.stamp ? -1 : 1));
    const predicted = deeds.filter(isPredicted).sort((a, b) => numberIn(a.id) - numberIn(b.id));
    const made = itemsAfter([...confirmed, ...predicted]);
    const modelled = JSON.stringify(this.#hasShades ? made : made.map(withoutShade));
    if (JSON.stringify(items) !== modelled)
      this.#suspect(`the items ${JSON.stringify(items)}, but its updates make ${modelled}`);
    for (const { tag } of confirmed) this.expected.add(tag);
    return confirmed;
  }
}

export const withoutShade = ({ item, tag, likes }: Item): Item => ({ item, tag, likes });

/** Runs the updates one after the other, as one database would. */
function itemsAfter(deeds: readonly Deed[]): Item[] {
  const items = new Map<string, Item>();
  for (const { method, item, tag } of deeds) {
    const old = items.get(item);
    const likes = old?.likes ?? 0;
    if (method === 'removeAll') items.clear();
    else if (method === 'remove') items.delete(item);
    else if (method === 'put' || (method === 'ensure' && !old))
      items.set(item, { item, tag, likes, shade: PLAIN_SHADE });
    else if (method === 'patch' && old) items.set(item, { ...old, tag });
    else if (method === 'paint' && old) items.set(item, { ...old, shade: tag });
    else if (method === 'add' && old) items.set(item, { ...old, likes: likes + 1 });
  }
  return [...items.values()].sort((one, other) => (one.item < other.item ? -1 : 1));
}
