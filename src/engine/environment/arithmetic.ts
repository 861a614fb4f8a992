/**
 * Compares how machines round the functions of `Math` (rule A35). JavaScript leaves their last digit open, and builds
 * for Arm fuse multiplications with additions.
 */

import { arch, version } from 'node:process';
import { crc32 } from 'node:zlib';
import { GLOBALS } from './globals.js';
import { type MathUses, mathUsesIn } from './math-uses.js';
import { globalAt } from './replace-global.js';

/** Peers and journals compare the checksums, so the samples must never change. */
const SAMPLES = 1024;
const [X_STEP, Y_STEP] = [0.6180339887498949, 0.7548776662466927];
const POWER = 'Math.pow';

function checksumOf(paths: readonly string[]): string {
  const results = new DataView(new ArrayBuffer(8 * SAMPLES));
  let sum = 0;
  for (const path of paths) {
    const compute = globalAt(path) as (x: number, y: number) => number;
    for (let n = 0; n < SAMPLES; n++) {
      // Processors also differ in the bits of NaN.
      results.setFloat64(8 * n, compute(4 * ((n * X_STEP) % 1), 4 * ((n * Y_STEP) % 1)) || 0);
    }
    sum = crc32(new Uint8Array(results.buffer), sum);
  }
  return sum.toString(16);
}

/** Returns `PROCESSOR/NODE/POWERS/OTHERS`. Call it after `usePortablePowers`. */
export const measureArithmetic = (): string =>
  [
    arch,
    version,
    checksumOf([POWER]),
    checksumOf(GLOBALS.rounded.filter((path) => path !== POWER)),
  ].join('/');

/** Some functions differ too rarely for samples, so one difference makes all suspect. Only powers can differ alone. */
function suspectFunctions(one: string, other: string): readonly string[] {
  const [ofOne, ofOther] = [one.split('/'), other.split('/')];
  if (ofOne[3] !== ofOther[3]) return GLOBALS.rounded;
  return ofOne[2] === ofOther[2] ? [] : [POWER];
}

const machineOf = (arithmetic: string): string => arithmetic.split('/', 2).join(', Node.js ');

interface ServiceFiles {
  readonly sourceFiles?: () => readonly string[];
}

export class Arithmetic {
  readonly #service: ServiceFiles;
  #own: string | undefined;
  #uses: Promise<MathUses | null> | undefined;

  constructor(service: ServiceFiles) {
    this.#service = service;
  }

  get own(): string {
    return (this.#own ??= measureArithmetic());
  }

  /** Resolves with a warning, unless the service computes the same on the `other` machine. Never rejects. */
  async warningAbout(other: string, title: string): Promise<string | null> {
    const suspects = suspectFunctions(this.own, other);
    if (suspects.length === 0) return null;
    const uses = await (this.#uses ??= mathUsesIn(this.#service.sourceFiles?.() ?? []));
    const found = uses === null ? undefined : [...uses].find(([path]) => suspects.includes(path));
    if (uses !== null && found === undefined) return null;
    const use =
      found === undefined
        ? 'the service may use functions such as Math.exp or **'
        : `the service uses ${found[0] === POWER ? `** or ${POWER}` : found[0]} in ${found[1]}`;
    const cause = `this machine (${machineOf(this.own)}) rounds differently from ${title} (${machineOf(other)})`;
    return `${cause}, and ${use}; if an update stores the result, compute it with SQL, or use equal machines`;
  }
}
