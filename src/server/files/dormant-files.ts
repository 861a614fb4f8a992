/** Starts the files of a replica whose build has no file column, once a spare value names a file (rule N14). */

import { thrownText } from '../../base/errors.js';
import { hasSpareNames } from '../../engine/spare/index.js';
import type { LinkId } from '../../platform/runtime/links.js';
import type { Message } from '../../wire/messages.js';
import type { FilesContext, FilesPart } from '../replica/components.js';
import { FILE_KINDS, withoutFiles } from '../replica/files-part.js';
import { NamedFiles } from './named-files.js';
import type { OpenFiles } from './open.js';

export class DormantFiles implements FilesPart {
  readonly kinds = FILE_KINDS;
  readonly #context: FilesContext;
  readonly #open: () => Promise<OpenFiles>;
  #part: FilesPart;
  /** Null once the files have started. */
  #named: NamedFiles | null;
  #isChecking = false;
  #hasWarned = false;

  constructor(context: FilesContext, open: () => Promise<OpenFiles>) {
    this.#context = context;
    this.#open = open;
    this.#part = withoutFiles(context);
    this.#named = new NamedFiles(context, []);
  }

  get report(): FilesPart['report'] {
    return this.#part.report;
  }

  onMessage(link: LinkId, message: Message): void {
    this.#part.onMessage?.(link, message);
  }

  onLinkDown(link: LinkId): void {
    this.#part.onLinkDown?.(link);
  }

  eachSecond(): void {
    if (this.#named !== null && !this.#isChecking) void this.#check(this.#named);
    this.#part.eachSecond?.();
  }

  stop(): void {
    this.#part.stop?.();
  }

  async #check(named: NamedFiles): Promise<void> {
    const { loop, sink, database } = this.#context;
    this.#isChecking = true;
    try {
      // Reading the rows settles the state, so most replicas must stop at the first check.
      if (hasSpareNames(database) && named.isDue) await named.refresh();
      const files = named.spareHashes.size === 0 || loop.isStopped ? null : await this.#open();
      if (files === null || loop.isStopped) return;
      this.#part = files.partOf(this.#context);
      this.#named = null;
    } catch (error) {
      if (!loop.isStopped && !this.#hasWarned)
        sink.say('warn', `cannot keep the files of another build: ${thrownText(error)}`);
      this.#hasWarned = true;
    } finally {
      this.#isChecking = false;
    }
  }
}
