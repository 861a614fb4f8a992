/**
 * Compiles a service again when its files change. Polling also notices a file that is renamed over another, and works
 * in folders that a container or WSL mounts. esbuild's own watcher would outlive a killed launcher.
 */

import { statSync } from 'node:fs';
import { thrownText } from '../../base/errors.js';
import type { Scheduler } from '../../platform/ports/scheduler.js';
import { pause } from '../../platform/runtime/retry.js';
import { type Compilation, compileService } from '../service-file/compile.js';
import { uncompiled } from '../service-file/compiled.js';
import {
  digestOfFiles,
  isTypeScript,
  type OwnFiles,
  readOwnFiles,
} from '../service-file/own-files.js';

const POLL_MS = 100;

/** A missing import may appear under many names, so only a new compilation finds it. */
const RETRY_MS = 500;
const MISSING_IMPORT = /Could not resolve/;

/** Reports the first compilation and each later one, until the process exits. A change of `others` causes one too. */
export async function followSources(
  file: string,
  others: readonly string[],
  scheduler: Scheduler,
  onCompiled: (compilation: Compilation) => void,
): Promise<never> {
  let retried: string | null = null;
  for (;;) {
    const stamps = new Map([file, ...others].map((path) => [path, stampOf(path)]));
    const onRead = (path: string): void => void stamps.set(path, stampOf(path));
    const files = isTypeScript(file) ? null : readOwnFiles(file);
    for (const path of files?.keys() ?? []) if (!stamps.has(path)) onRead(path);
    const compilation = await compileService(file, onRead).catch((error: unknown) => ({
      problem: `the compiler failed: ${thrownText(error)}`,
    }));
    const problem = 'problem' in compilation ? compilation.problem : null;
    if (problem === null || problem !== retried)
      onCompiled(files === null ? compilation : ofJavaScript(file, compilation, files));

    const retryAtMs = MISSING_IMPORT.test(problem ?? '')
      ? scheduler.monotonicMs() + RETRY_MS
      : Number.POSITIVE_INFINITY;
    let hasChanged = false;
    while (!hasChanged && scheduler.monotonicMs() < retryAtMs) {
      await pause(scheduler, POLL_MS);
      hasChanged = [...stamps].some(([path, stamp]) => stampOf(path) !== stamp);
    }
    retried = hasChanged ? null : problem;
  }
}

/** Node.js loads JavaScript that the compiler rejects, so only a trial can tell whether the service is broken. */
function ofJavaScript(file: string, compilation: Compilation, files: OwnFiles): Compilation {
  const compiled =
    'problem' in compilation ? uncompiled(file, compilation.problem) : compilation.compiled;
  return { compiled: { ...compiled, sources: digestOfFiles(files) } };
}

/** Returns a text that changes with the file. */
function stampOf(path: string): string {
  try {
    const { ino, size, mtimeMs, ctimeMs } = statSync(path);
    return [ino, size, mtimeMs, ctimeMs].join();
  } catch {
    return 'missing';
  }
}
