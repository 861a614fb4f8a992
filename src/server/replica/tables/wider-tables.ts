/**
 * Finds the tables in which another build has columns that a process lacks. That process must not record a `put` there as
 * it stands, because the put would reset those columns (rule N24).
 */

import type { WriteLayout } from '../../../engine/recorded/index.js';
import { majorityIn } from '../../../log/membership.js';
import type { LinkId } from '../../../platform/runtime/links.js';
import { isBranch, silentIn } from '../../../replica/questions.js';
import type { ReplicaContext } from '../components.js';
import type { DriverPart } from '../parts.js';
import type { PeerVersions } from '../peer-versions.js';

/** Clients retry at other front ends when a cut begins. Another form of their puts would then make second bodies (rule N3). */
const MINORITY_MS = 60_000;

export class WiderTables implements DriverPart {
  /** The identities of the tables that are wider than in this replica's build. */
  own: readonly string[] = [];
  readonly #context: ReplicaContext;
  readonly #peers: PeerVersions;
  /** By table, every column that this process has heard of. A build that is gone may still have writes on their way. */
  readonly #columns = new Map<string, Set<string>>();
  readonly #seen = new WeakSet<WriteLayout>();
  readonly #sent = new Map<LinkId, string>();
  #inMinoritySinceMs: number | null = null;

  constructor(context: ReplicaContext, peers: PeerVersions) {
    this.#context = context;
    this.#peers = peers;
  }

  eachSecond(): void {
    this.review();
  }

  onLinkDown(link: LinkId): void {
    this.#sent.delete(link);
    if (isBranch(this.#context.state)) this.review(link);
  }

  /** Tells each front end what has changed for it. The core may still list a link that has just `ended`. */
  review(ended?: LinkId): void {
    const { state, links, service } = this.#context;
    const peers = this.#peers;
    this.#learn();
    const isCutOff = this.#isCutOff(ended);
    const { layout: ownLayout, homes } = service.engine.service.recording;
    this.own = this.#widerThan(ownLayout);
    // A branch runs its home's trials without its link. No other site writes that home's rows.
    if (isCutOff && isBranch(state))
      this.own = Object.keys(ownLayout.tables).filter(
        (table) => this.own.includes(table) || !homes.declared.tables.includes(table),
      );
    for (const link of state.frontends.keys()) {
      const layout = peers.at(link)?.signature?.layout;
      if (link === ended || layout === undefined) continue;
      const tables = isCutOff ? Object.keys(layout.tables) : this.#widerThan(layout);
      if (tables.join() === (this.#sent.get(link) ?? '')) continue;
      this.#sent.set(link, tables.join());
      links.send(link, { kind: 'wider-tables', tables });
    }
  }

  /** A branch without its link, or a member in a minority, cannot know what the other members have released. */
  #isCutOff(ended: LinkId | undefined): boolean {
    const { state, loop } = this.#context;
    if (isBranch(state))
      return [...state.membersAndLearners.values()].every(
        ({ link }) => link === null || link === ended,
      );
    const { configuration } = state.membership;
    const nowMs = loop.nowMs();
    const heard = configuration.members.length - silentIn({ state, nowMs }, configuration).length;
    this.#inMinoritySinceMs =
      heard >= majorityIn(configuration) ? null : (this.#inMinoritySinceMs ?? nowMs);
    return nowMs - (this.#inMinoritySinceMs ?? nowMs) >= MINORITY_MS;
  }

  #learn(): void {
    for (const [table, columns] of this.#context.service.spareColumns) this.#add(table, columns);
    for (const { layout } of this.#peers.all) {
      if (layout === undefined || this.#seen.has(layout)) continue;
      this.#seen.add(layout);
      for (const [table, { columns }] of Object.entries(layout.tables))
        this.#add(table, Object.keys(columns));
    }
  }

  #add(table: string, columns: readonly string[]): void {
    this.#columns.set(table, new Set([...(this.#columns.get(table) ?? []), ...columns]));
  }

  #widerThan({ tables, dropped }: WriteLayout): string[] {
    return Object.entries(tables).flatMap(([table, { columns }]) => {
      const isUnknown = (column: string): boolean =>
        !Object.hasOwn(columns, column) && !dropped.includes(`${table}.${column}`);
      return [...(this.#columns.get(table) ?? [])].some(isUnknown) ? table : [];
    });
  }
}
