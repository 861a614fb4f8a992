/** Finishes a run of `hearsay up --watch` that crashed. Its logs may hold updates, which only the code of that run may execute. */

import { resolve } from 'node:path';
import { FatalError, thrownText } from '../../base/errors.js';
import type { Service } from '../../engine/service/define.js';
import { compileOnce, loadCompiled } from '../service-file/own-service.js';
import { REPLAYS_FIRST, RunningCode, unusableCode } from './running-code.js';

export interface InterruptedRunInit {
  readonly data: string;
  /** The service file that the next run loads. */
  readonly file: string;
  readonly say: (line: string) => void;
  /** Starts the cluster with this code, and stops it. Resolves with whether all replicas saved the same state. */
  readonly settle: (service: Service, file: string) => Promise<boolean>;
}

/** Resolves once other code may start on the data. Rejects with FatalError, and keeps the stored code, if that fails. */
export async function finishInterruptedRun(init: InterruptedRunInit): Promise<void> {
  const { data, file, say, settle } = init;
  const code = new RunningCode(data);
  const earlier = await earlierService(code, file).catch((error: unknown) => {
    say(unusableCode(error));
    return null;
  });
  if (earlier !== null) {
    say(REPLAYS_FIRST);
    const problem = await settle(earlier, code.file).then(
      (isSettled) => (isSettled ? null : 'not every replica has executed every update'),
      thrownText,
    );
    if (problem !== null) {
      const remedy = `start again, or delete ${code.file} to execute its updates with the present code`;
      throw new FatalError(
        `the logged updates of the last run could not be executed (${problem}): ${remedy}`,
      );
    }
  }
  await code.remove();
}

/** Returns the service of the interrupted run, unless `file` still has the same code. */
async function earlierService(code: RunningCode, file: string): Promise<Service | null> {
  const interrupted = await code.read();
  if (interrupted === null) return null;
  const present = await compileOnce(resolve(file));
  const isSame = 'compiled' in present && present.compiled.code === interrupted.code;
  return isSame ? null : loadCompiled(interrupted);
}
