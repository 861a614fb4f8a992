/** The thread of a trial. It loads the service, and migrates empty tables and the initial state. It writes no file. */

import { parentPort, workerData } from 'node:worker_threads';
import { thrownText } from '../../base/errors.js';
import { prepareInitialState } from '../../server/process/initial-state.js';
import type { Service } from '../../engine/service/define.js';
import { noteProgress, progressIn } from '../../engine/releases/index.js';
import { openSqlDatabase } from '../../engine/sqlite/index.js';
import { jobNamesOf } from '../jobs/open-jobs.js';
import { loadCompiled, preload } from '../service-file/own-service.js';
import type { Libraries } from '../service-file/compiled.js';
import { examine } from '../service-file/examine.js';
import type { TrialInput, Verdict } from './try-version.js';

async function expectFit(service: Service, data: string, tables: Uint8Array): Promise<void> {
  const database = await openSqlDatabase();
  try {
    database.load(tables);
    // These tables are new, but the real data may have run an earlier version, and can then go back to it.
    const progress = progressIn(database);
    if (progress !== null && progress.since > service.version)
      noteProgress(database, { ...progress, since: service.version, version: service.version });
    service.bringForward(database);
  } finally {
    database.close();
  }
  // The next `hearsay up` makes the same check.
  await prepareInitialState({ service, data, importFrom: null, onProgress: () => {} });
}

async function judge({ compiled, earlier, importFrom }: TrialInput): Promise<Verdict> {
  let failure: 'broken' | 'misfit' = 'broken';
  try {
    const service = await loadCompiled(compiled);
    const { warnings, tables } = await examine(service, compiled);
    if (earlier === null) {
      await prepareInitialState({ service, data: null, importFrom, onProgress: () => {} });
    } else {
      failure = 'misfit';
      await expectFit(service, earlier.data, earlier.tables);
    }
    const { name, version, settings, warnings: own } = service;
    const found = { name, version, settings, tables, warnings: [...own, ...warnings] };
    return { kind: 'passed', version: { ...found, compiled, jobNames: jobNamesOf(service) } };
  } catch (error) {
    return { kind: failure, problem: thrownText(error) };
  }
}

await preload(workerData as Libraries);
(await openSqlDatabase()).close();
// The listener stays, so that the thread lives while the service's import waits.
parentPort?.on('message', (input: TrialInput) => {
  void judge(input).then((verdict) => parentPort?.postMessage(verdict, []));
});
