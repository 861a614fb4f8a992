/** Runs the searches of several subjects side by side. */

import { mkdtempSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { SeededRandom } from '../../src/base/random.js';
import { CRASHES } from './disk.js';
import { type PlantedFault, Product } from './product.js';
import { compileRecorder } from './recording.js';
import {
  branch,
  loneMember,
  memberOfThree,
  memberWithFiles,
  migratingMember,
  recordingMember,
  undoingMember,
} from './replica-subjects.js';
import { type Counts, type Finding, Search } from './search.js';
import { offlineStore, onlineStore } from './store-subjects.js';
import type { Subject } from './subject.js';

export const SUBJECTS: readonly Subject[] = [
  ...[loneMember, memberOfThree, branch, migratingMember, recordingMember, undoingMember].flatMap(
    (subjectWith) => [subjectWith('memory'), subjectWith('disk')],
  ),
  memberWithFiles(),
  ...[onlineStore(), offlineStore(false), offlineStore(true)],
];

export interface CrashTestOptions {
  /** The different states to try, shared among the subjects by their weights. */
  readonly states: number;
  readonly seed: number;
  /** @default all */
  readonly subjects?: readonly string[] | undefined;
  /** A built checkout. @default this one */
  readonly checkout?: string | undefined;
  /** @default every kind of crash */
  readonly killsOnly?: boolean;
  readonly planted?: PlantedFault | undefined;
  /** The subjects that run at a time. @default 2 */
  readonly jobs?: number;
  /** Ends the test after so many findings. @default 1 */
  readonly findings?: number;
  /** Ends the test after the present states. */
  readonly signal?: AbortSignal;
  readonly onFinding?: (finding: Finding) => void;
  readonly onSubjectEnd?: (name: string, counts: Counts) => void;
}

export async function testCrashes(
  options: CrashTestOptions,
): Promise<Counts & { findings: Finding[] }> {
  const {
    states,
    seed,
    checkout = fileURLToPath(new URL('../../..', import.meta.url)),
    planted = null,
  } = options;
  const open = SUBJECTS.filter(({ name }) => options.subjects?.includes(name) ?? true);
  const totalWeight = open.reduce((sum, { weight }) => sum + weight, 0);
  const result = { states: 0, afterFailure: 0, inRecovery: 0, findings: [] as Finding[] };
  let hasFailed = false;
  const isOver = (): boolean =>
    hasFailed ||
    options.signal?.aborted === true ||
    result.findings.length >= (options.findings ?? 1);
  const onFinding = (finding: Finding): void => {
    // Ctrl-C also reaches the product's processes, and so fails the present state.
    if (options.signal?.aborted === true) return;
    result.findings.push(finding);
    options.onFinding?.(finding);
  };
  // The recorder compares real paths.
  const folder = realpathSync(mkdtempSync(join(tmpdir(), 'hearsay-crash-')));
  try {
    const shared = {
      product: new Product(checkout, folder, planted),
      recorder: compileRecorder(folder),
      kinds: options.killsOnly === true ? (['kill'] as const) : CRASHES,
      onFinding,
      isOver,
    };
    const work = async (): Promise<void> => {
      for (let subject = open.shift(); subject !== undefined && !isOver(); subject = open.shift()) {
        const random = new SeededRandom(seed).child(subject.name);
        const search = new Search({ ...shared, subject, random, root: join(folder, subject.name) });
        await search.run(Math.ceil((states * subject.weight) / totalWeight));
        for (const count of ['states', 'afterFailure', 'inRecovery'] as const)
          result[count] += search.counts[count];
        options.onSubjectEnd?.(subject.name, search.counts);
      }
    };
    const jobs = await Promise.allSettled(
      Array.from({ length: options.jobs ?? 2 }, () =>
        work().catch((error: unknown) => {
          hasFailed = true;
          throw error;
        }),
      ),
    );
    for (const job of jobs) if (job.status === 'rejected') throw job.reason;
    return result;
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}
