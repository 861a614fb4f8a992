/** The origins of earlier starts whose counts the members confirm, each member at its own time (rule D11). */

import type { MemberId, Origin } from '../base/ids.js';
import { VectorTimestamp } from '../timestamp/vector-timestamp.js';

export interface Seal {
  readonly origin: Origin;
  readonly final: number;
  /** The entry of the forced log that made this seal. */
  readonly seq: number;
}

/** A member holds exactly the records of each seal up to the entry `seq`. */
export interface Confirmation {
  readonly member: MemberId;
  readonly seq: number;
}

/** All seals in a snapshot, or the new seals and confirmations in an entry. */
export interface KeptSeals {
  readonly seals: readonly Seal[];
  readonly confirmations: readonly Confirmation[];
  /** What the confirming members held of other origins. */
  readonly cut: VectorTimestamp;
}

export class Seals {
  static readonly none = new Seals({ seals: [], confirmations: [], cut: VectorTimestamp.zero });

  readonly all: readonly Seal[];
  readonly cut: VectorTimestamp;
  readonly #byOrigin: ReadonlyMap<Origin, Seal>;
  readonly #byMember: ReadonlyMap<MemberId | null, Confirmation>;

  /** A later seal of an origin, or a later confirmation of a member, replaces the earlier one. */
  constructor({ seals, confirmations, cut }: KeptSeals) {
    this.#byOrigin = new Map(seals.map((seal) => [seal.origin, seal]));
    this.#byMember = new Map(confirmations.map((each) => [each.member, each]));
    this.all = [...this.#byOrigin.values()];
    this.cut = cut;
  }

  of(origin: Origin): Seal | undefined {
    return this.#byOrigin.get(origin);
  }

  unconfirmedBy(member: MemberId | null): Seal[] {
    const upTo = this.#byMember.get(member)?.seq ?? 0;
    return this.all.filter(({ seq }) => seq > upTo);
  }

  confirmedByAll(members: readonly { readonly id: MemberId | null }[]): Seal[] {
    const upTo = Math.min(...members.map(({ id }) => this.#byMember.get(id)?.seq ?? 0));
    return this.all.filter(({ seq }) => seq <= upTo);
  }

  /** Adds seals and confirmations, and replaces the cut. */
  with({ seals, confirmations, cut }: KeptSeals): Seals {
    return new Seals({
      seals: [...this.all, ...seals],
      confirmations: [...this.#byMember.values(), ...confirmations],
      cut,
    });
  }

  without(isOver: (seal: Seal) => boolean): Seals {
    const seals = this.all.filter((seal) => !isOver(seal));
    return seals.length === 0 ? Seals.none : new Seals({ ...this.kept(), seals });
  }

  withoutConfirmations(): Seals {
    return new Seals({ ...this.kept(), confirmations: [] });
  }

  kept(): KeptSeals {
    return { seals: this.all, confirmations: [...this.#byMember.values()], cut: this.cut };
  }
}

export const timestampOfSeals = (seals: readonly Seal[]): VectorTimestamp =>
  VectorTimestamp.of(seals.map(({ origin, final }) => [origin, final]));
