/** Each running `hearsay up` keeps a note in the user's data folder, so that other commands find its ports. */

import { readdirSync, readFileSync, rmSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { orElse } from '../../base/or-else.js';
import { makeDirectory, writeFileAtomically } from '../../platform/files/atomic-file.js';
import { userData } from './user-folder.js';

export interface RunningCluster {
  readonly service: string;
  /** The data folder, or null for an ephemeral cluster. */
  readonly data: string | null;
  /** URLs of the front ends. Empty while the cluster starts. */
  readonly frontends: readonly string[];
  /** The projects of the launcher's folder and of the service's file. Empty or absent if neither is in a project. */
  readonly projects?: readonly string[];
}

/** Cannot clash with a service's folder, because service names have no dot. */
const FOLDER = '.running';

/** Several machines may share a home folder, so a process id alone is ambiguous. */
const HOST = encodeURIComponent(hostname());

const fileOf = (folder: string, pid: number): string => join(folder, `${HOST}.${pid}.json`);

/** The note of this launcher. A failed write is not fatal: other commands then need --frontend. */
export class ClusterNote {
  readonly #folder: string | null;

  constructor(folder: string | null = runningFolder()) {
    this.#folder = folder;
  }

  /** Resolves with whether the note was written. */
  async write(cluster: RunningCluster): Promise<boolean> {
    if (this.#folder === null) return false;
    try {
      await makeDirectory(this.#folder);
      const text = `${JSON.stringify(cluster)}\n`;
      await writeFileAtomically(fileOf(this.#folder, process.pid), [Buffer.from(text)]);
      return true;
    } catch {
      return false;
    }
  }

  remove(): void {
    if (this.#folder !== null) deleteNote(fileOf(this.#folder, process.pid));
  }
}

/** Lists the clusters whose launchers are alive, and deletes the notes of dead launchers. */
export function runningClusters(folder: string | null = runningFolder()): RunningCluster[] {
  if (folder === null) return [];
  const names: readonly string[] = orElse(() => readdirSync(folder), []);
  return names.flatMap((name) => {
    const pid = name.startsWith(`${HOST}.`) ? Number(name.slice(HOST.length + 1, -5)) : Number.NaN;
    if (!Number.isSafeInteger(pid) || pid <= 0) return [];
    const file = fileOf(folder, pid);
    if (isAlive(pid)) return readNote(file);
    deleteNote(file);
    return [];
  });
}

/** Null for a user without a home folder. */
const runningFolder = (): string | null => orElse(() => userData(FOLDER), null);

function readNote(file: string): RunningCluster[] {
  try {
    const note = JSON.parse(readFileSync(file, 'utf8')) as RunningCluster;
    const { service, data, frontends, projects = [] } = note;
    const isValid =
      typeof service === 'string' &&
      (data === null || typeof data === 'string') &&
      [frontends, projects].every(
        (list) => Array.isArray(list) && list.every((each) => typeof each === 'string'),
      );
    return isValid ? [note] : [];
  } catch {
    return [];
  }
}

/** A process of another user counts as dead, because it has only reused the id. */
const isAlive = (pid: number): boolean => orElse(() => process.kill(pid, 0), false);

function deleteNote(file: string): void {
  try {
    rmSync(file, { force: true });
  } catch {
    // Readers ignore the note of a dead process.
  }
}
