/** Remembers `--keep-history` and `--history-size`, so that a start without them keeps the stored history (rule A30). */

import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { jsonIn } from '../../base/or-else.js';
import { makeDirectory, writeFileAtomically } from '../../platform/files/atomic-file.js';
import { hasRightChecksum, withChecksum } from '../../platform/files/checked-json.js';
import { attempt } from '../../platform/files/remedies.js';
import { HISTORY_FOLDER } from './replica-directory.js';

interface HistoryLimits {
  readonly keepHistoryMs?: number;
  readonly historyBytes?: number;
}

interface HistoryOptions extends HistoryLimits {
  readonly data: string | null;
  readonly name: string;
  readonly branch?: boolean | undefined;
}

const NO_TIME_LIMIT =
  'keeps its history without a time limit, because no --keep-history is given or stored: give a duration, or "off" to delete the history';

/** Completes the options by the stored limits, and stores the result. A given time of 0 ends the history. Throws FatalError. */
export async function withHistoryLimits<Options extends HistoryOptions>(
  options: Options,
  warn: (line: string) => void,
): Promise<Omit<Options, keyof HistoryLimits> & HistoryLimits> {
  const { keepHistoryMs, historyBytes, ...others } = options;
  const { data, name, branch } = options;
  const given = limitsOf(keepHistoryMs, historyBytes);
  if (data === null) return { ...others, ...given };
  // The file lies beside the replica's directory, which a new identity replaces.
  const file = join(data, `${name}.history.json`);
  const stored = await readLimits(file);
  const limits = keepHistoryMs === 0 ? given : { ...stored, ...given };
  if (!isDeepStrictEqual(limits, stored))
    await attempt(`write ${file}`, async () => {
      await makeDirectory(data);
      await writeFileAtomically(file, [Buffer.from(`${JSON.stringify(withChecksum(limits))}\n`)]);
    });
  // A branch always has a history (rule L6).
  const isUnknown = (keepHistoryMs ?? stored.keepHistoryMs) === undefined && branch !== true;
  const segments = isUnknown ? await readdir(join(data, name, HISTORY_FOLDER)).catch(() => []) : [];
  if (segments.length === 0) return { ...others, ...limits };
  warn(NO_TIME_LIMIT);
  return { ...others, ...limits, keepHistoryMs: Number.POSITIVE_INFINITY };
}

const limitsOf = (keepHistoryMs = 0, historyBytes = 0): HistoryLimits => ({
  ...(keepHistoryMs > 0 && { keepHistoryMs }),
  ...(historyBytes > 0 && { historyBytes }),
});

/** A missing or damaged file has no limits. */
async function readLimits(file: string): Promise<HistoryLimits> {
  const json = jsonIn(await readFile(file, 'utf8').catch(() => ''));
  const { keepHistoryMs, historyBytes } = hasRightChecksum(json) ? (json as HistoryLimits) : {};
  return limitsOf(keepHistoryMs, historyBytes);
}
