/** A timer wheel for numbered items. Finding the due items does not visit the others. */

export class TimeSlots {
  readonly slots = new Map<number, Set<number>>();
  readonly slotOf = new Map<number, number>();
  /** One item that stays outside the maps. Most sessions have one request, and V8 reallocates a Map that empties. */
  lone: { readonly id: number; readonly slot: number } | null = null;

  /** The longest delay after an item's due time. */
  readonly #slotMs: number;

  constructor(slotMs: number) {
    this.#slotMs = slotMs;
  }

  /** Schedules or reschedules an item, and returns the time of its slot. */
  put(id: number, atMs: number): number {
    const slot = Math.ceil(atMs / this.#slotMs);
    if (this.lone === null ? this.slotOf.size === 0 : this.lone.id === id) this.lone = { id, slot };
    else if (this.slotOf.get(id) !== slot) {
      this.remove(id);
      this.slotOf.set(id, slot);
      const others = this.slots.get(slot);
      if (others === undefined) this.slots.set(slot, new Set([id]));
      else others.add(id);
    }
    return slot * this.#slotMs;
  }

  remove(id: number): void {
    if (this.lone?.id === id) this.lone = null;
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
    if (this.lone !== null && this.lone.slot * this.#slotMs <= nowMs) {
      due.push(this.lone.id);
      this.lone = null;
    }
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

  get size(): number {
    return this.slotOf.size + (this.lone === null ? 0 : 1);
  }

  /** When something is due next. */
  get nextMs(): number {
    return (
      Math.min(this.lone?.slot ?? Number.POSITIVE_INFINITY, ...this.slots.keys()) * this.#slotMs
    );
  }
}
