/**
 * The initial state that all replicas of one `--data` start from: a file that `hearsay import` writes
 * and each new replica reads once, into its own journal. One line of JSON says what it is; the
 * database follows.
 */

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { type ByteSource, rangeOf } from '../../base/byte-source.js';
import { FatalError } from '../../base/errors.js';
import {
  makeDirectory,
  openCheckedFile,
  type UnverifiedFile,
  writeCheckedFile,
} from '../../platform/files/atomic-file.js';
import { SMALL_BYTES } from '../../platform/files/file-bytes.js';
import type { Reading } from '../../imports/formats/files.js';
import { attempt, reasonOf } from '../../platform/files/remedies.js';

const FILE_NAME = 'initial-state';
const LABEL = 'initial state';
const FORMAT = 1;
/** Marks a state restored from a backup. Older releases must reject it, since they would drop `restored`. */
const RESTORED_FORMAT = 2;
/** Marks a restored state that branches refill. An older release would found a cluster that no branch joins. */
const REFILLED_FORMAT = 3;
const LINE_FEED = 0x0a;

export interface InitialState {
  readonly service: string;
  /** Digest of the service's tables: a state made for others must not be used. */
  readonly schemaHash: string;
  /** Digest of the visible state, which replicas compare when they meet. */
  readonly stateHash: string;
  /** The database as `StateDatabase.export` gives it. */
  readonly database: ByteSource;
  /** Rejects with FatalError if the file is damaged. Present if the file was too large to verify at every start. */
  readonly verify?: () => Promise<void>;
  /** The files that it was built from, where they were those of an import. */
  readonly readings?: readonly Reading[];
  /** It came out of a backup. */
  readonly restored?: Restored;
}

/** What a cluster that begins with a backup knows besides the state. */
export interface Restored {
  /** The cluster that it goes on with: the first part of its id. */
  readonly clusterId: string;
  readonly takenAt: string;
  /** A snapshot without its database: which updates were executed, and their results. */
  readonly past: Uint8Array;
  /** The marks of the clusters whose branches refill the new cluster (rule L6). @default none */
  readonly refills?: readonly string[];
}

type Header = Omit<InitialState, 'database' | 'restored' | 'verify'> & {
  readonly format: number;
  readonly restored?: Omit<Restored, 'past'> & { readonly pastBytes: number };
};

export const initialStateFile = (directory: string): string => join(directory, FILE_NAME);

export const hasInitialState = (directory: string): boolean =>
  existsSync(initialStateFile(directory));

/** Writes the file into `directory`, which is made when missing; replaces an earlier one as a whole. */
export async function writeInitialState(directory: string, state: InitialState): Promise<void> {
  const { database, restored, verify, ...rest } = state;
  await verify?.();
  const { past = new Uint8Array(0), ...told } = restored ?? {};
  const header = {
    format:
      restored === undefined
        ? FORMAT
        : restored.refills === undefined
          ? RESTORED_FORMAT
          : REFILLED_FORMAT,
    ...rest,
    ...(restored === undefined ? {} : { restored: { ...told, pastBytes: past.length } }),
  };
  await attempt(`write the initial state to ${directory}`, async () => {
    await makeDirectory(directory);
    const line = Buffer.from(`${JSON.stringify(header)}\n`);
    await writeCheckedFile(join(directory, FILE_NAME), LABEL, line, past, database);
  });
}

/**
 * Reads the file in `directory`; null = there is none.
 * Throws FatalError when it is damaged, or was not written by this version of the program.
 */
export async function readInitialState(directory: string): Promise<InitialState | null> {
  const path = join(directory, FILE_NAME);
  const refuse = (reason: string, cause?: unknown) =>
    new FatalError(
      `cannot use the initial state ${path}: ${reason}; move it away and import again`,
      { cause },
    );
  let file: UnverifiedFile | null;
  try {
    file = openCheckedFile(path, LABEL);
  } catch (cause) {
    throw refuse(reasonOf(cause), cause);
  }
  if (file === null) return null;
  const verify = async (): Promise<void> => {
    const damage = await file.findDamage().catch(reasonOf);
    if (damage !== null) throw refuse(damage);
  };
  const isSmall = file.bytes.length <= SMALL_BYTES;
  if (isSmall) await verify();
  try {
    return { ...decodeInitialState(file.bytes), ...(isSmall ? {} : { verify }) };
  } catch (cause) {
    await verify();
    throw refuse(reasonOf(cause), cause);
  }
}

function decodeInitialState(bytes: ByteSource): InitialState {
  const beginning = bytes.subarray(0, SMALL_BYTES);
  const headerEnd = beginning.indexOf(LINE_FEED);
  const text = new TextDecoder().decode(beginning.subarray(0, headerEnd));
  const { format, restored, ...rest } = JSON.parse(text) as Header;
  if (![FORMAT, RESTORED_FORMAT, REFILLED_FORMAT].includes(format)) {
    throw new Error(`its format is ${format}, not ${FORMAT} to ${REFILLED_FORMAT}`);
  }
  const after = rangeOf(bytes, headerEnd + 1);
  if (restored === undefined) return { ...rest, database: after };
  const { pastBytes, ...told } = restored;
  return {
    ...rest,
    restored: { ...told, past: after.subarray(0, pastBytes) },
    database: rangeOf(after, pastBytes),
  };
}
