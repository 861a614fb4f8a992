/** The rule book: its pages, its numbers, and the citations of those numbers. */

import { expect } from 'chai';
import { posix } from 'node:path';
import { MESSAGES } from '../../src/wire/messages.js';
import { filesIn, prose, read, tableRows } from './pages.js';

const INDEX = 'docs/internals/rules.md';
const PAGES = filesIn('docs/internals/rules', '.md');
const FIRST_PAGE = 'docs/internals/rules/lazy-replication.md';

const captured = (text: string, pattern: RegExp): string[] =>
  Array.from(text.matchAll(pattern), ([, found = '']) => found);

const invariants = captured(read('docs/internals/rules/invariants.md'), /^\| (I\d+) \|/gm);

/** Returns the numbers in a page's headings. If a chapter is a list, its items are rules too. */
function rulesOf(page: string): string[] {
  return read(page)
    .split(/^#+ /m)
    .flatMap((section) => {
      const [name] = captured(section, /^([A-Q]\d*) /g);
      if (name === undefined) return [];
      const items = name.length === 1 ? captured(section, /^(\d+)\. /gm) : [];
      return [name, ...items.map((item) => name + item)];
    });
}

/** Expands a cell of the index, such as "A1 to A3, B". */
const listedIn = (cell: string): string[] =>
  cell.split(', ').flatMap((entry) => {
    const [, first, last] = /^[AN](\d+) to [AN](\d+)$/.exec(entry)?.map(Number) ?? [];
    if (first === undefined || last === undefined) return captured(entry, /^([A-Q]\d*)/g);
    return Array.from({ length: last - first + 1 }, (_, index) => `${entry[0]}${first + index}`);
  });

describe('the rule book', () => {
  const known = new Set([...PAGES.flatMap(rulesOf), ...invariants]);

  it('has short pages', () => {
    for (const page of PAGES) {
      const words = read(page).split(/\s+/).length;
      expect(words, `words of ${page}`).to.be.below(page === FIRST_PAGE ? 4000 : 5000);
    }
  });

  it('gives each number to one rule', () => {
    const headings = PAGES.flatMap((page) => captured(read(page), /^#+ ([A-Q]\d*) /gm));
    expect(headings.filter((name, index) => headings.indexOf(name) < index)).to.deep.equal([]);
  });

  it('has an index that leads from each number to its page', () => {
    const listed = tableRows(INDEX).map(([link = '', , rules = '']) => [
      posix.join('docs/internals', ...captured(link, /\((.*)\)/g)),
      listedIn(rules).sort(),
    ]);
    // The index lists a chapter by its letter. It lists a rule by its number if the rule's page lacks that letter.
    const actual = PAGES.map((page) => [
      page,
      rulesOf(page)
        .filter((name, _, all) => name.length === 1 || !all.includes(name.charAt(0)))
        .sort(),
    ]);
    expect(Object.fromEntries(listed)).to.deep.equal(Object.fromEntries(actual));
  });

  it('lists only messages that exist at the top of its pages', () => {
    const named = PAGES.flatMap((page) => captured(read(page), /^\*\*Messages:\*\*(.*)/gm)).flatMap(
      (line) => captured(line, /`([^`]+)`/g),
    );
    expect(named).to.have.length.above(50);
    expect(Object.keys(MESSAGES)).to.include.members(named);
  });

  it('names only constants that exist', () => {
    const source = filesIn('src', '.ts').map(read).join('\n');
    const named = PAGES.flatMap((page) => captured(read(page), /`([A-Z]+_[A-Z_]+)`/g));
    expect(named.filter((name) => !source.includes(`const ${name} =`))).to.deep.equal([]);
  });

  it('cites only its own rules', () => {
    // G1 is the journal's invariant, which src/server/storage/DESIGN.md defines.
    const cited = PAGES.flatMap((page) => captured(prose(page), /\b([A-Q]\d+)\b/g));
    expect(cited.filter((name) => name !== 'G1' && !known.has(name))).to.deep.equal([]);
  });

  it('has every rule that a comment or a test cites', () => {
    const unknown: string[] = [];
    const files = ['src', 'test', 'lab', 'db', 'bench'].flatMap((each) => filesIn(each, '.ts'));
    for (const file of files) {
      // Comments break lines; the citation goes on behind the next line's star.
      const text = read(file).replace(/\n\s*(?:\*|\/\/)/g, ' ');
      for (const [cited, list = ''] of text.matchAll(
        /\b(?:PROTOCOL|[Rr]ules?|docs\/[\w/]+\.md,) ([A-Q]\d*(?:\.\d)?(?:(?:,| and| to) [A-Q]\d+)*)\b/g,
      )) {
        const isOfTheBook = /^(?:PROTOCOL|[Rr]ule|docs\/internals\/rules\.md,)/.test(cited);
        if (!isOfTheBook || !captured(list, /([A-Q]\d*)/g).every((name) => known.has(name)))
          unknown.push(`${file}: ${cited}`);
      }
    }
    expect(unknown).to.deep.equal([]);
  });

  it('has every invariant that the source cites', () => {
    expect(invariants).to.have.length.above(5);
    for (const file of filesIn('src', '.ts')) {
      for (const [cited] of read(file).matchAll(/(?<=[ (*])I\d+(?=[ :,)])/g)) {
        expect(invariants, `${file} cites ${cited}`).to.include(cited);
      }
    }
  });
});
