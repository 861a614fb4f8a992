/** Reports that the service may compute other values here than at a peer, or than before this start (rule A35). */

import type { LinkId } from '../../../platform/runtime/links.js';
import type { Hello } from '../../../wire/messages.js';
import type { ReplicaComponents } from '../components.js';
import type { DriverPart } from '../parts.js';
import { readMetadata, writeMetadata } from '../metadata.js';

type Init = Pick<ReplicaComponents, 'arithmetic' | 'journal' | 'sink'>;

export class MathWarnings implements DriverPart {
  readonly #init: Init;
  readonly #bySource = new Map<LinkId | 'replay', string | null>();
  /** The latest warning for each title, so that a peer's reconnection is not logged. */
  readonly #logged = new Map<string, string>();

  constructor(init: Init) {
    this.#init = init;
  }

  /** The warnings about the replay and the connected peers. */
  get current(): string[] {
    return [...new Set(this.#bySource.values())].filter((warning) => warning !== null);
  }

  /** Compares this start with the previous one. Rejects if the journal fails. */
  async onStart(replays: boolean): Promise<void> {
    const { arithmetic, journal } = this.#init;
    if (arithmetic === undefined) return;
    const previous = await readMetadata(journal, 'arithmetic');
    if (previous === arithmetic.own) return;
    if (replays && previous !== null)
      await this.#compare('replay', previous, 'the machine that wrote the replayed log');
    await writeMetadata(journal, 'arithmetic', arithmetic.own);
  }

  onHello(link: LinkId, hello: Hello): void {
    if (hello.role === 'replica' && hello.arithmetic !== undefined)
      void this.#compare(link, hello.arithmetic, hello.name);
  }

  onLinkDown(link: LinkId): void {
    this.#bySource.delete(link);
  }

  stop(): void {
    this.#bySource.clear();
  }

  async #compare(source: LinkId | 'replay', other: string, title: string): Promise<void> {
    this.#bySource.set(source, null);
    const warning = (await this.#init.arithmetic?.warningAbout(other, title)) ?? null;
    if (warning === null || !this.#bySource.has(source)) return;
    this.#bySource.set(source, warning);
    if (this.#logged.get(title) !== warning)
      this.#init.sink.say('warn', `MATH DIFFERS: ${warning}`);
    this.#logged.set(title, warning);
  }
}
