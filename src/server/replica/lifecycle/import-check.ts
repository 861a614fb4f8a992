/** Compares `--import` with the beginning of an existing cluster. Only a founder uses the imported state (rule C1). */

import { HearsayError } from '../../../base/errors.js';
import type { Name } from '../../../base/ids.js';
import type { EventSink } from '../../../platform/ports/event-sink.js';
import type { ReplicaHello } from '../../../wire/messages.js';
import { PeerRefusal } from '../../shared/ask.js';
import {
  type Beginning,
  compareImport,
  describeOtherImport,
  IGNORED_IMPORT,
  type Import,
  stateHashIn,
} from '../../shared/initial-hash.js';
import type { LifecycleInit } from './components.js';

export class ImportCheck {
  readonly #name: Name;
  readonly #import: Import;
  readonly #sink: EventSink;
  #hasReported = false;

  /** Reads the import, which may take minutes. Resolves with null without `--import`. */
  static async prepare(
    { name, readImport }: Pick<LifecycleInit, 'name' | 'readImport'>,
    sink: EventSink,
  ): Promise<ImportCheck | null> {
    return readImport === null ? null : new ImportCheck(name, await readImport(), sink);
  }

  private constructor(name: Name, imported: Import, sink: EventSink) {
    this.#name = name;
    this.#import = imported;
    this.#sink = sink;
  }

  /** Throws INVALID if the data in `where` began with another import. */
  expectData(beginning: Beginning, where: string): void {
    if (this.#accepts(beginning)) return;
    const message =
      `${where} began with another initial state (${stateHashIn(beginning.initialHash)}) than the requested one ` +
      `(${this.#import.stateHash ?? 'unreadable'}): choose another --data, or leave --import out to keep the existing data`;
    throw new HearsayError('INVALID', message);
  }

  /** Throws the member's own refusal if its cluster began with another import. */
  expectCluster({ initialHash, cluster }: ReplicaHello): void {
    if (this.#accepts({ initialHash, clusterId: cluster.clusterId })) return;
    const message = describeOtherImport(this.#name, this.#import.stateHash, initialHash);
    throw new PeerRefusal('INVALID', message);
  }

  #accepts(beginning: Beginning): boolean {
    const verdict = compareImport(this.#import, beginning);
    if (verdict === 'other') return false;
    if (verdict !== 'same state' && !this.#hasReported) {
      this.#hasReported = true;
      this.#sink.say(verdict === 'unknown' ? 'warn' : 'info', IGNORED_IMPORT[verdict]);
    }
    return true;
  }
}
