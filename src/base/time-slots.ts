/** A timer wheel for numbered items. Finding the due items does not visit the others. */

export class TimeSlots {
  readonly slots = new Map<number, Set<number>>();
  readonly slotOf = new Map<number, number>();

  /** The longest delay after an item's due time. */
  readonly #slotMs: number;

  constructor(slotMs: number) {
    this.#slotMs = slotMs;
  }

  /** Schedules or reschedules an item, and returns the time of its slot. */
  put(id: number, atMs: number): number {
    const slot = Math.ceil(atMs / this.#slotMs);
    if (this.slotOf.get(id) !== slot) {
      this.remove(id);
      this.slotOf.set(id, slot);
      const others = this.slots.get(slot);
      if (others === undefined) this.slots.set(slot, new Set([id]));
      else others.add(id);
    }
    return slot * this.#slotMs;
  }

  remove(id: number): void {
    const slot = this.slotOf.get(id);
    if (slot === undefined) return;
    this.slotOf.delete(id);
    const others = this.slots.get(slot);
    others?.delete(id);
    if (others?.size === 0) this.slots.delete(slot);
  }

  /** Removes and returns the due ids, in ascending order. */
  takeDue(nowMs: number): number[] {
    const due: number[] = [];
    for (const [slot, ids] of this.slots) {
      if (slot * this.#slotMs > nowMs) continue;
      this.slots.delete(slot);
      for (const id of ids) {
        this.slotOf.delete(id);
        due.push(id);
      }
    }
    return due.sort((one, other) => one - other);
  }

  /** When something is due next. */
  get nextMs(): number {
    return Math.min(...this.slots.keys()) * this.#slotMs;
  }
}
