/** Keeps a JSON object in a file, with a checksum. */

import { readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { thrownText } from '../../base/errors.js';
import type { KeptText } from '../ports/kept-text.js';
import { makeDirectory, writeFileAtomically } from './atomic-file.js';
import { isIntactOrUnchecked, withChecksum } from './checked-json.js';

export class KeptFile implements KeptText {
  readonly #path: string | null;
  #text: string | undefined;
  /** Writes follow each other, because they use one temporary file. */
  #written: Promise<void> = Promise.resolve();

  /** Without a path, the text lasts as long as the process. */
  constructor(path: string | null) {
    this.#path = path;
  }

  get text(): string {
    try {
      return (this.#text ??= this.#path === null ? '' : readFileSync(this.#path, 'utf8'));
    } catch {
      return (this.#text = '');
    }
  }

  read<Value>(schema: { parse(json: unknown): Value }): Value | null {
    try {
      const json: unknown = JSON.parse(this.text);
      const value = schema.parse(json);
      return isIntactOrUnchecked(json, value) ? value : null;
    } catch {
      return null;
    }
  }

  write(value: object, onProblem: (words: string) => void): void {
    const text = `${JSON.stringify(withChecksum(value))}\n`;
    const path = this.#path;
    if (text === this.text) return;
    this.#text = text;
    if (path === null) return;
    this.#written = this.#written
      .then(() => makeDirectory(dirname(path)))
      .then(() => writeFileAtomically(path, [Buffer.from(text)]))
      .catch((error: unknown) =>
        onProblem(`cannot write ${path}, so a restart finds older keys: ${thrownText(error)}`),
      );
  }
}
