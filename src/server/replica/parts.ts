/** The parts of a replica's driver. Each part follows rules that need I/O or timers, and so have no place in the core. */

import { assert } from '../../base/assert.js';
import { DRIVER_KINDS } from '../../replica/interface/events.js';
import type { LinkId } from '../../platform/runtime/links.js';
import type { Message, MessageKind } from '../../wire/messages.js';

export interface DriverPart {
  /** The kinds of message that `onMessage` handles. */
  readonly kinds?: readonly MessageKind[];
  onMessage?(link: LinkId, message: Message): void;
  onLinkDown?(link: LinkId): void;
  eachSecond?(): void;
  stop?(): void;
}

/** Returns the part that handles each kind of message. Every kind that the core leaves out must have exactly one. */
export function partsByKind(parts: readonly DriverPart[]): ReadonlyMap<MessageKind, DriverPart> {
  const byKind = new Map<MessageKind, DriverPart>();
  for (const part of parts) {
    for (const kind of part.kinds ?? []) {
      assert(!byKind.has(kind), `two parts of the driver handle ${kind}`);
      byKind.set(kind, part);
    }
  }
  for (const kind of DRIVER_KINDS)
    assert(byKind.has(kind), `no part of the driver handles ${kind}`);
  return byKind;
}
