import { expect } from 'chai';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { read, ROOT } from '../docs/pages.js';
import type { Rule } from './mutant.js';
import { MUTANTS } from './mutants.js';

/** Each of these rules needs a mutant. */
const NEEDED: readonly Rule[] = [
  ...(['A1', 'A2', 'A5', 'A8', 'A9', 'A10', 'A13', 'A14', 'B6', 'B10', 'D'] as const),
  ...(['A17', 'A18', 'A19', 'A24', 'A25', 'A26'] as const),
  ...(['K1', 'K2', 'K3', 'K4', 'K5', 'K6', 'K7', 'K8'] as const),
  ...(['L1', 'L2', 'L3', 'L4', 'L5', 'L6'] as const),
  ...(['N2', 'N3', 'N4', 'N5', 'N6', 'N7', 'N8', 'N9', 'N10', 'N11', 'N12', 'N14', 'N15'] as const),
  'N20',
];

const compiled = (file: string): string =>
  pathToFileURL(join(ROOT, 'dist', file.replace(/\.ts$/, '.js'))).href;

/** The files that a compiled file imports. */
const importsOf = (file: string): readonly string[] =>
  [...read(`dist/${file.replace(/\.ts$/, '.js')}`).matchAll(/ from "(\.[^"]+)"/g)].map(
    ([, path = '']) => new URL(path, compiled(file)).href,
  );

/** Whether a template literal can contain this text, with one word in place of its placeholder. */
function fitsTemplate(text: string, template: string): boolean {
  return text.split(' ').some((word) => template.replace(/\$\{\w+\}/, word).includes(text));
}

describe('mutants', () => {
  it('wrap what the files of the product export', async () => {
    for (const { id, wrappers } of MUTANTS) {
      expect(wrappers, id).not.to.deep.equal([]);
      for (const { file, seenBy = file, exports } of wrappers) {
        const real = (await import(compiled(file))) as object;
        expect(real, `${id}: ${file}`).to.include.all.keys(Object.keys(exports));
        expect(seenBy === file || importsOf(seenBy), id).to.satisfy(
          (found: true | readonly string[]) => found === true || found.includes(compiled(file)),
        );
      }
    }
  });

  it('have ids of their own', () => {
    const ids = MUTANTS.map(({ id }) => id);
    expect(new Set(ids).size).to.equal(ids.length);
  });

  it('break each rule that needs a mutant', () => {
    const broken = new Set(MUTANTS.map(({ rule }) => rule));
    expect(NEEDED.filter((rule) => !broken.has(rule))).to.deep.equal([]);
  });

  it('name either a directed test or a seed that finds them', () => {
    for (const { id, test, seed } of MUTANTS) {
      if (test === undefined) expect(seed, id).to.be.within(1, 2000);
      else expect(seed, id).to.equal(undefined);
    }
  });

  it('that a directed test finds name one test of its file', () => {
    for (const { id, test } of MUTANTS) {
      if (test === undefined) continue;
      const titles = [...read(test.file).matchAll(/\bit\(`([^`]+)`/g)].map(
        ([, title = '']) => title,
      );
      const isTemplated = titles.some((title) => fitsTemplate(test.title, title));
      if (!isTemplated) expect(read(test.file), id).to.include(test.title);
      const lines = read(test.file).match(/\bit\(['"].*/g) ?? [];
      const named = lines.filter((line) => line.includes(test.title));
      expect(named, id).to.have.length.below(2);
    }
  });
});
