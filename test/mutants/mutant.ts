/**
 * A mutant: the product with one deliberate bug, most often a rule of docs/internals/rules.md set back to what came
 * before it. The bug is made around what files of the product export, and no source is changed.
 */

import { basename } from 'node:path';

/** Rules of docs/internals/rules.md that a mutant may break. */
export type Rule =
  | 'A1'
  | 'A2'
  | 'A3'
  | 'A4'
  | 'A5'
  | 'A6'
  | 'A7'
  | 'A8'
  | 'A9'
  | 'A10'
  | 'A11'
  | 'A12'
  | 'A13'
  | 'A14'
  | 'A16'
  | 'A17'
  | 'A18'
  | 'A19'
  | 'A20'
  | 'A21'
  | 'A22'
  | 'A23'
  | 'A24'
  | 'A25'
  | 'A26'
  | 'A27'
  | 'A29'
  | 'A30'
  | 'A38'
  | 'A31'
  | 'A32'
  | 'A36'
  | 'A37'
  | 'A39'
  | 'A40'
  | 'A41'
  | 'A42'
  | 'A43'
  | 'A44'
  | 'A45'
  | 'A46'
  | 'A47'
  | 'A48'
  | 'A49'
  | 'B2'
  | 'B3'
  | 'B4'
  | 'B5'
  | 'B6'
  | 'B7'
  | 'B8'
  | 'B9'
  | 'B10'
  | 'B11'
  | 'B12'
  | 'B15'
  | 'C1'
  | 'C2'
  | 'C3'
  | 'C4'
  | 'C5'
  | 'D'
  | 'E'
  | `M${1 | 2 | 3 | 4 | 5 | 6 | 7 | 8}`
  | 'F'
  | `N${2 | 3 | 4 | 5 | 6 | 7 | 8 | 9 | 10 | 11 | 12 | 14 | 15 | 20 | 21 | 25 | 26}`
  | `L${1 | 2 | 3 | 4 | 5 | 6}`
  | `K${1 | 2 | 3 | 4 | 5 | 6 | 7 | 8 | 9 | 10 | 11 | 12 | 13}`;

/** Puts something else in the place of what a file exports. */
export interface Wrapper {
  /** Path in the project, `src/replica/step.ts`. */
  readonly file: string;
  /** Only this file gets the other one; by default all do. */
  readonly seenBy?: string;
  /** By name: makes the replacement of what it is given, the real one. */
  readonly exports: Readonly<Record<string, (real: never) => unknown>>;
}

export interface Mutant {
  readonly id: string;
  readonly rule: Rule;
  /** What is broken, or what came before the rule; one sentence without a full stop. */
  readonly about: string;
  readonly wrappers: readonly Wrapper[];
  /** Finds it, where chance hardly does; the simulator is not asked then. */
  readonly test?: DirectedTest;
  /** For a mutant without a test: the simulator's seed that last found it. */
  readonly seed?: number;
}

/** A test of a scene that is set up on purpose: it fails with the bug, and passes without. */
export interface DirectedTest {
  /** Path in the project, `test/world/forced/forced-elections.test.ts`. */
  readonly file: string;
  /** Its name, or a part of it that no other test of the file has. */
  readonly title: string;
}

/** What tables call a directed test. */
export const namesOf = ({ file, title }: DirectedTest): string => `\`${basename(file)}\`: ${title}`;
