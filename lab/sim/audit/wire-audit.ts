/**
 * Checks the messages that replicas send:
 * - I25: a message's epoch is committed, has the sender as a member, and is not below that of an earlier start.
 * - I26: once a start of an identity has sent an epoch, no earlier or cloned start sends one.
 * Answers and acknowledgements go to the book of invariants (I22, I23).
 */

import type { MemberId } from '../../../src/base/ids.js';
import type { ForcedEntry } from '../../../src/log/forced-log.js';
import { numberOf } from '../../../src/log/record.js';
import type { Transport } from '../../../src/platform/ports/transport.js';
import type { Boot } from '../../../src/wire/messages/membership.js';
import type { Message } from '../../../src/wire/messages.js';
import { type Tap, TappedTransport } from '../hosts/tapped-transport.js';
import { firstViolation } from '../../invariants/book.js';
import { epochOf, needsClaim } from '../../invariants/epochs.js';
import { CutCounter } from './cut-counter.js';
import { DecisionFeatures } from './decision-features.js';
import { DeflateAudit } from './deflate-audit.js';
import { GroupFeatures } from './group-features.js';
import type { LogAudit } from './log-audit.js';

/** What the last start of an identity that told a label has told. */
interface Told {
  boot: Boot;
  epoch: number;
  /** The greatest label that earlier starts told. */
  before: number;
}

export class WireAudit {
  /** What was wrong, in words, each once. */
  readonly problems = new Set<string>();
  readonly cuts = new CutCounter();
  readonly decisions: DecisionFeatures;
  /** The pair of the last update that a replica has acknowledged without executing it (rule A48). */
  lastDeferredAt: readonly string[] | null = null;
  readonly #leftUnheard = new Set<MemberId>();
  /** `MEMBER EPOCH` for each report that any process has received. */
  readonly #reports = new Set<string>();
  readonly #disks: LogAudit;
  readonly #groups: GroupFeatures;
  readonly #features: Set<string>;
  /** By identity. */
  readonly #told = new Map<MemberId, Told>();

  constructor(disks: LogAudit, features: Set<string>) {
    this.#groups = new GroupFeatures(features);
    this.decisions = new DecisionFeatures(features);
    this.#features = features;
    this.#disks = disks;
  }

  /** Whether a primary has activated the retirement of an identity without its report (rule C5). */
  hasLeftUnheard(id: MemberId): boolean {
    const { configurations, cuts } = this.#disks.book;
    // The only member of an office sends no `prepare` when it retires a branch.
    const isUnheardByLoneMember = [...configurations.values()].some(
      ({ epoch, members, leaving, branches }) =>
        members.length === 1 &&
        branches !== undefined &&
        leaving.includes(id) &&
        cuts.has(epoch) &&
        !this.#reports.has(`${id} ${epoch}`),
    );
    return isUnheardByLoneMember || this.#leftUnheard.has(id);
  }

  /** The transport of a replica's process, listened to. */
  listenTo(transport: Transport): Transport {
    const reports = new Set<string>();
    const deflates = new DeflateAudit(this.problems, this.#features);
    return new TappedTransport(transport, () => this.#tap(reports, deflates));
  }

  /** `reports` holds `MEMBER EPOCH` for each report that this process has received. */
  #tap(reports: Set<string>, deflates: DeflateAudit): Tap {
    let peer: MemberId | null = null;
    let self: { readonly member: MemberId; readonly boot: Boot } | null = null;
    const updates = new Map<number, string[]>();
    const pairs = new Map<number, readonly string[]>();
    const countCuts = this.cuts.listener();
    const noteDecisions = this.decisions.listener();
    const { onSlice, onReceive: noteReceived } = deflates.listeners();
    return {
      onSlice,
      onReceive: (messages) => {
        noteDecisions(messages, self?.member);
        for (const message of messages) {
          countCuts(message, false);
          noteReceived(message);
          this.#groups.note(message);
          if (message.kind === 'hello' && message.role === 'replica') peer = message.memberId;
          if (message.kind === 'frozen')
            for (const set of [reports, this.#reports]) set.add(`${peer} ${message.epoch}`);
          if (message.kind !== 'update') continue;
          pairs.set(message.requestId, message.holders);
          updates.set(message.requestId, [message, ...(message.more ?? [])].map(numberOf));
        }
        return true;
      },
      onSend: (messages) => {
        noteDecisions(messages, self?.member);
        for (const message of messages) {
          countCuts(message, true);
          this.#groups.note(message);
          if (message.kind === 'hello' && message.role === 'replica') {
            self = { member: message.memberId, boot: message.boot };
          }
          if (message.kind === 'heartbeat' && message.allowsBatches) this.#features.add('batches');
          // An entry that is committed before it is sent has waited for a batch (rule B15).
          if (
            message.kind === 'prepare' &&
            message.entries.length > 0 &&
            message.after < message.commit
          )
            this.#features.add('entry batches');
          if (message.kind === 'acknowledged' && message.isUnexecuted === true)
            this.lastDeferredAt = pairs.get(message.requestId) ?? null;
          if (message.kind === 'prepare') this.#noteUnheard(message.entries, self?.member, reports);
          if (this.#disks.book.membership?.seals.all.length) this.#features.add('seals');
          const epoch = epochOf(message);
          if (self === null || epoch === 0 || !this.#disks.covers(self.member)) continue;
          const { member } = self;
          const acknowledged =
            message.kind === 'acknowledged'
              ? updates
                  .get(message.requestId)
                  ?.filter((_, index) => !message.except?.includes(index))
              : undefined;
          const problem =
            this.#epochProblem(self.member, self.boot, message) ??
            this.#voidProblem(self.member, message) ??
            firstViolation(acknowledged ?? [], (update) =>
              this.#disks.book.acknowledge(update, member, epoch),
            );
          if (problem !== null) this.problems.add(`${problem} (in ${message.kind})`);
        }
        return true;
      },
    };
  }

  #noteUnheard(
    entries: readonly ForcedEntry[],
    sender: MemberId | undefined,
    reports: Set<string>,
  ): void {
    const { configurations, cuts } = this.#disks.book;
    for (const entry of entries) {
      if (entry.kind !== 'change' || entry.change.kind !== 'activate') continue;
      const { epoch } = entry.change;
      if (cuts.has(epoch)) continue;
      for (const id of configurations.get(epoch)?.leaving ?? []) {
        if (id !== sender && !reports.has(`${id} ${epoch}`)) this.#leftUnheard.add(id);
      }
    }
  }

  #voidProblem(member: MemberId, message: Message): string | null {
    if (message.kind !== 'answer') return null;
    return this.#disks.checkAnswer(member, message.valueTimestamp);
  }

  #epochProblem(member: MemberId, boot: Boot, message: Message): string | null {
    const epoch = epochOf(message);
    const configuration = this.#disks.book.configurations.get(epoch);
    if (configuration === undefined) {
      return `I25: ${member} tells epoch ${epoch}, which nobody knows to be committed`;
    }
    if (!needsClaim(message)) return null;
    if (!configuration.members.some((each) => each.id === member)) {
      return `I25: ${member} tells epoch ${epoch}, of which it is no member`;
    }
    const told = this.#told.get(member) ?? { boot, epoch, before: 0 };
    this.#told.set(member, told);
    const isOther = boot.nonce !== told.boot.nonce;
    if (isOther) told.before = Math.max(told.before, told.epoch);
    if (epoch < told.before) {
      return `I25: ${member} tells epoch ${epoch} after an earlier start told ${told.before}`;
    }
    if (boot.number < told.boot.number || (isOther && boot.number === told.boot.number)) {
      return `I26: start ${boot.number} (${boot.nonce}) of ${member} counts after start ${told.boot.number} (${told.boot.nonce}) did`;
    }
    told.boot = boot;
    // What is said at one instant goes out by several connections, one after the other.
    told.epoch = isOther ? epoch : Math.max(told.epoch, epoch);
    return null;
  }
}
