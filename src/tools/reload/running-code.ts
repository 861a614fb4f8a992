/**
 * Stores the version of the service that a watched cluster runs, in its data folder. A process that restarts loads
 * this copy, not the edited source. The copy remains after a crash, when the logs may hold updates for it to execute.
 */

import { readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { FatalError, thrownText } from '../../base/errors.js';
import { hasCode, writeFileAtomically } from '../../platform/files/atomic-file.js';
import { reasonOf } from '../../platform/files/remedies.js';
import { COMPILED_ENDING, type CompiledService } from '../service-file/compiled.js';

export const REPLAYS_FIRST =
  'the last run did not stop cleanly: its code executes its logged updates first';

export const unusableCode = (error: unknown): string =>
  `warning: the code of the last run cannot be used: ${thrownText(error)}`;

export class RunningCode {
  /** The value of the processes' `--service`. */
  readonly file: string;

  constructor(data: string) {
    this.file = join(data, `running${COMPILED_ENDING}`);
  }

  /** Returns null if there is no copy. */
  async read(): Promise<CompiledService | null> {
    try {
      return JSON.parse(await readFile(this.file, 'utf8')) as CompiledService;
    } catch (error) {
      if (hasCode(error, 'ENOENT')) return null;
      throw error;
    }
  }

  async write(compiled: CompiledService): Promise<void> {
    await writeFileAtomically(this.file, [Buffer.from(JSON.stringify(compiled))]).catch(
      (cause: unknown) => {
        throw new FatalError(`cannot write ${this.file}: ${reasonOf(cause)}`, { cause });
      },
    );
  }

  remove(): Promise<void> {
    return rm(this.file, { force: true });
  }
}
