/** Compares this replica's build with that of its previous start, and with those of its peers (rule A35). */

import { span } from '../../../base/text/phrases.js';
import { differencesOf, type ServiceBuild } from '../../../engine/environment/index.js';
import type { UpdateBody } from '../../../log/record.js';
import { isRecorded } from '../../../log/update-form.js';
import type { LinkId } from '../../../platform/runtime/links.js';
import type { Hello } from '../../../wire/messages.js';
import type { ReplicaComponents } from '../components.js';
import { readMetadata, writeMetadata } from '../metadata.js';
import type { DriverPart } from '../parts.js';
import { isMembersUpdate } from '../../../engine/execution/index.js';

type Init = Pick<ReplicaComponents, 'build' | 'journal' | 'scheduler' | 'sink'>;

/** A body that carries its writes runs no code of the service. */
const isCall = (body: UpdateBody): boolean => !isRecorded(body) && !isMembersUpdate(body.operation);

export class Builds implements DriverPart {
  readonly #init: Init;
  readonly #byLink = new Map<LinkId, ServiceBuild>();
  #changedAtMs: number | null = null;

  constructor(init: Init) {
    this.#init = init;
  }

  /** Warns if other code has accepted the updates that this start replays. Rejects if the journal fails. */
  async onStart(replayed: () => readonly UpdateBody[]): Promise<void> {
    const { build, journal, scheduler } = this.#init;
    if (build === undefined || build.code === null) return;
    const previous = await readMetadata(journal, 'code');
    this.#changedAtMs = previous?.changedAtMs ?? null;
    if (previous?.digest === build.code) return;
    if (previous !== null) {
      this.#changedAtMs = scheduler.wallMs();
      this.#warnOfReplay(replayed().filter(isCall));
    }
    await writeMetadata(journal, 'code', { digest: build.code, changedAtMs: this.#changedAtMs });
  }

  onHello(link: LinkId, hello: Hello): void {
    if (hello.role === 'replica' && hello.build !== undefined) this.#byLink.set(link, hello.build);
  }

  onLinkDown(link: LinkId): void {
    this.#byLink.delete(link);
  }

  /** Returns the known reasons why the peer at this link may have executed an update differently. */
  causesAt(link: LinkId | null): string[] {
    const { build, scheduler } = this.#init;
    const other = link === null ? undefined : this.#byLink.get(link);
    const differences =
      build === undefined || other === undefined ? [] : differencesOf(build, other);
    if (differences.length > 0 || this.#changedAtMs === null) return differences;
    // Two versions compare no states, so a rollout's divergence shows only once the builds are equal.
    const age = span(Math.max(0, scheduler.wallMs() - this.#changedAtMs));
    return [
      `the service's build changed ${age} ago: check whether that release changed an update's effect`,
    ];
  }

  #warnOfReplay(calls: readonly UpdateBody[]): void {
    if (calls.length === 0) return;
    const operations = [...new Set(calls.map(({ operation }) => operation))].join(', ');
    this.#init.sink.say(
      'warn',
      `CODE CHANGED: this start replays ${calls.length} of its logged updates (${operations}) with another build of the service, ` +
        'so a changed apply also changes their past effects; in that case, correct those rows or run: hearsay rebuild NAME --from PEER; ' +
        'to avoid a replay, stop a replica with SIGTERM before a release',
    );
  }
}
