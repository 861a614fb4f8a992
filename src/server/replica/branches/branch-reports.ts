/**
 * Keeps what a member knows of each branch's problems: the branch's latest report, and its last rejection (rule K11).
 * A branch may be away for months, so the journal stores both, and the members pass the reports on.
 */

import * as z from 'zod';
import { type MemberId, type Name, nameOf } from '../../../base/ids.js';
import { LIMITS } from '../../../base/limits.js';
import { orElse } from '../../../base/or-else.js';
import type { BranchHealth, BranchReport } from '../../../base/peer-lag.js';
import { shortened } from '../../../base/text/phrases.js';
import { branchesIn } from '../../../log/membership.js';
import type { Journal } from '../../../platform/ports/journal.js';
import type { LinkId } from '../../../platform/runtime/links.js';
import { trustedTime } from '../../../replica/questions.js';
import { type BranchNews, branchNews } from '../../../wire/messages/branches.js';
import type { MessageOf, Rejected } from '../../../wire/messages.js';
import { pack, unpack } from '../../../wire/msgpack.js';
import type { MemberProgress } from '../backlog/member-progress.js';
import type { ReplicaContext } from '../components.js';
import type { DriverPart } from '../parts.js';
import { LOSS_NOTE_MS } from '../rejoin/loss-note.js';
import { OTHER_KEYS } from '../metadata.js';

const problems = z.object({
  report: branchNews.shape.report,
  rejection: z.object({ atMs: z.number(), reason: z.string() }).nullable(),
});
const STORED = z.array(z.tuple([branchNews.shape.id, problems]));

type Problems = z.output<typeof problems>;
export type StoredReports = z.output<typeof STORED>;

const NO_PROBLEMS: Problems = { report: null, rejection: null };

/** A link that has lasted for this many seconds since a rejection ends the matter. */
const CALM_TICKS = 30;

/** Changes are stored and passed on once in this many seconds, however often a branch reports. */
const SHARING_TICKS = 5;

/** Without these reports, a member only knows less until the branches connect. */
export async function readBranchReports(journal: Journal): Promise<StoredReports> {
  const bytes = await journal.readMeta(OTHER_KEYS.branchReports).catch(() => null);
  return bytes === null ? [] : orElse(() => STORED.parse(unpack(bytes)), []);
}

export class BranchReports implements DriverPart {
  readonly kinds = ['branch-report', 'branch-news'] as const;
  readonly #context: ReplicaContext;
  readonly #progress: MemberProgress;
  readonly #problems: Map<MemberId, Problems>;
  readonly #calmTicks = new Map<MemberId, number>();
  /** The news that each other member has got, as JSON. */
  readonly #told = new Map<LinkId, string>();
  #isStored = true;
  #ticks = 0;

  constructor(context: ReplicaContext, progress: MemberProgress, stored: StoredReports) {
    this.#context = context;
    this.#progress = progress;
    this.#problems = new Map(stored);
  }

  of(id: MemberId | null): Pick<BranchReport, 'health' | 'rejection'> {
    const { report, rejection } = (id && this.#problems.get(id)) ?? NO_PROBLEMS;
    if (id === null || report === null) return { health: null, rejection };
    // A new or older disk lacks the note of an earlier identity.
    const earlier = [...this.#problems].flatMap(([former, each]) =>
      nameOf(former) === nameOf(id) ? this.#recentLoss(each) : [],
    );
    const lostUpdates = Math.max(report.health.lostUpdates, ...earlier);
    return { health: { ...report.health, lostUpdates }, rejection };
  }

  #recentLoss({ report }: Problems): number {
    const isRecent = report !== null && this.#timeMs - report.atMs < LOSS_NOTE_MS;
    return isRecent ? report.health.lostUpdates : 0;
  }

  onMessage(link: LinkId, message: MessageOf<'branch-report' | 'branch-news'>): void {
    const sender = this.#context.state.peerByLink.get(link)?.memberId ?? null;
    if (message.kind === 'branch-news') for (const news of message.branches) this.#onNews(news);
    else if (sender !== null) this.#onReport(sender, message.health);
  }

  /** A member's clock may be behind, but the newest report must win. */
  #onReport(id: MemberId, health: BranchHealth): void {
    const atMs = Math.max(this.#timeMs, (this.#problems.get(id)?.report?.atMs ?? 0) + 1);
    this.#change(id, { report: { atMs, health } });
  }

  #onNews({ id, absentSinceMs, report }: BranchNews): void {
    if (!this.#context.state.membership.isBranch(id)) return;
    if (absentSinceMs !== null) this.#progress.hearAbsence(id, absentSinceMs);
    if ((report?.atMs ?? 0) > (this.#problems.get(id)?.report?.atMs ?? 0))
      this.#change(id, { report });
  }

  /** Notes that either side has ended a link of this name with an error. */
  noteRejection(name: Name | null, { code, message }: Pick<Rejected, 'code' | 'message'>): void {
    const { self, membership } = this.#context.state;
    if (self.branch !== undefined || code === 'UNAVAILABLE' || code === 'OVERLOADED') return;
    const id = branchesIn(membership.configuration).find((each) => each.name === name)?.id;
    if (id == null) return;
    this.#calmTicks.delete(id);
    const reason = shortened(message, LIMITS.rejectionLength);
    this.#change(id, { rejection: { atMs: this.#timeMs, reason } });
  }

  get #timeMs(): number {
    const { state, loop } = this.#context;
    return Math.max(0, Math.floor(trustedTime(state, loop.nowMs())));
  }

  #change(id: MemberId, changed: Partial<Problems>): void {
    this.#problems.set(id, { ...(this.#problems.get(id) ?? NO_PROBLEMS), ...changed });
    this.#isStored = false;
  }

  onLinkDown(link: LinkId): void {
    this.#told.delete(link);
  }

  eachSecond(): void {
    const { state, journal, onWriteFailure } = this.#context;
    if (state.self.branch !== undefined || state.membership.configuration.branches === undefined)
      return;
    this.#review();
    if (++this.#ticks % SHARING_TICKS !== 0) return;
    this.#tellMembers();
    if (this.#isStored) return;
    this.#isStored = true;
    journal.writeMeta(OTHER_KEYS.branchReports, pack([...this.#problems])).catch(onWriteFailure);
  }

  /** Forgets ended rejections, and former branches without a recent loss. A branch reports while it joins, before it is listed. */
  #review(): void {
    const { membership, peerByLink } = this.#context.state;
    const connected = new Set([...peerByLink.values()].map(({ memberId }) => memberId));
    for (const [id, each] of this.#problems) {
      const { rejection } = each;
      if (!connected.has(id) || rejection === null) this.#calmTicks.delete(id);
      else this.#calmTicks.set(id, (this.#calmTicks.get(id) ?? 0) + 1);
      if (this.#calmTicks.get(id) === CALM_TICKS) this.#change(id, { rejection: null });
      const isFormer = !connected.has(id) && !membership.isBranch(id);
      const isNoted = membership.isRetired(id) && this.#recentLoss(each) > 0;
      if (isFormer && !isNoted) this.#problems.delete(id);
    }
  }

  #tellMembers(): void {
    const { state, links } = this.#context;
    const { branches: ids = [] } = state.membership.configuration;
    const branches = ids.map((id) => ({
      id,
      absentSinceMs: this.#progress.absentSinceMs(id),
      report: this.#problems.get(id)?.report ?? null,
    }));
    const text = JSON.stringify(branches);
    for (const [link, { branch }] of state.peerByLink) {
      if (branch !== undefined || this.#told.get(link) === text) continue;
      this.#told.set(link, text);
      links.send(link, { kind: 'branch-news', branches });
    }
  }
}
