/** Implements `--stay-retired`. Docker and Kubernetes also restart a process that exits with status 0. */

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { FatalError, thrownText } from '../../base/errors.js';
import type { ReplicaOptions } from '../../server/shared/options.js';
import { writeFileAtomically } from '../../platform/files/atomic-file.js';
import { runProcess, type StartServing, withReloadSignal } from './run-process.js';
import type { Surroundings } from './surroundings.js';

/** Runs a replica's process and returns its exit status. A marker file keeps a retired replica from starting. */
export async function runUnlessRetired(
  start: StartServing,
  options: ReplicaOptions,
  surroundings: Surroundings,
): Promise<number> {
  const { name, data, stayRetired } = options;
  const components = withReloadSignal(options, surroundings);
  if (!stayRetired || data === null) return runProcess(start, components);
  const marker = join(data, `${name}.stay-retired`);
  const notice = `${name}: was retired and stays out of the cluster; to rejoin, delete ${marker}\n`;
  if (existsSync(marker)) {
    surroundings.stderr.write(notice);
    return 0;
  }
  const mark = (): Promise<void> =>
    writeFileAtomically(marker, [Buffer.from(notice)]).catch((cause: unknown) => {
      const problem = `cannot write ${marker}: ${thrownText(cause)}`;
      surroundings.die(
        new FatalError(`${problem}; do not restart ${name}, or it rejoins`, { cause }),
      );
    });
  return runProcess((onRemoved) => start(() => void mark().then(onRemoved)), components);
}
