import { expect } from 'chai';
import { existsSync, statSync } from 'node:fs';
import { join, posix } from 'node:path';
import { allPages, anchors, filesIn, prose, read, ROOT } from './pages.js';

const INDEX = 'docs/README.md';
const RULE_BOOK = 'docs/internals/rules.md';
const LINK = /\[[^\]]*\]\(([^)\s]+)(?: "[^"]*")?\)/g;
const CITED_PAGE = /\b(docs\/[\w/-]+\.md)(?:#([\w-]+))?/g;

const exists = (file: string, anchor: string | undefined): boolean =>
  existsSync(join(ROOT, file)) && (anchor === undefined || anchors(file).includes(anchor));

describe('links and citations', () => {
  it('lead to files and headings that exist, inside the project', () => {
    const broken: string[] = [];
    let count = 0;
    for (const page of allPages()) {
      for (const [, target = ''] of prose(page).matchAll(LINK)) {
        if (/^https?:/.test(target)) continue;
        count++;
        const [path = '', anchor] = target.split('#');
        const file = path === '' ? page : posix.join(posix.dirname(page), path);
        if (file.startsWith('..') || !exists(file, anchor)) broken.push(`${page}: ${target}`);
      }
    }
    expect(broken).to.deep.equal([]);
    expect(count).to.be.greaterThan(30);
  });

  it('lead from each chapter of the course to functions that exist', () => {
    const chapters = filesIn('docs/course', '.md').filter((page) => /\/\d/.test(page));
    expect(chapters).to.have.length(7);
    for (const page of chapters) {
      const links = [...prose(page).matchAll(/\[`(\w+)`\]\(\.\.\/\.\.\/([\w/-]+\.ts)\)/g)];
      expect(links.length, page).to.be.greaterThan(1);
      for (const [, name, file = ''] of links) {
        const declaration = new RegExp(
          `^(export (async )?function | {2})${name}\\(.*[{(]$|^export (async )?function ${name}\\($`,
          'm',
        );
        expect(declaration.test(read(file)), `${page}: ${name} in ${file}`).to.equal(true);
      }
    }
  });

  it('name no file in backticks that does not exist', () => {
    const missing: string[] = [];
    for (const page of allPages()) {
      for (const [, path = ''] of prose(page).matchAll(
        /`((?:src|test|docs|scripts|examples|db|bench)\/[\w./-]+)`/g,
      )) {
        if (!existsSync(join(ROOT, path))) missing.push(`${page}: ${path}`);
      }
    }
    expect(missing).to.deep.equal([]);
  });

  it('lead from the README to the index, which lists every page', () => {
    const linkedFrom = (page: string): string[] =>
      Array.from(prose(page).matchAll(LINK), ([, target = '']) =>
        posix.join(posix.dirname(page), target),
      );
    expect(linkedFrom('README.md')).to.include(INDEX);
    const listed = new Set([INDEX, ...linkedFrom(INDEX), ...linkedFrom(RULE_BOOK)]);
    const missing = filesIn('docs', '.md').filter((page) => !listed.has(page));
    expect(missing, `add a row to ${INDEX}`).to.deep.equal([]);
  });

  it('in code, messages and deployment files name pages and headings that exist', () => {
    const citations = ['src', 'test', 'lab', 'bench', 'db', 'scripts', 'examples', 'deploy']
      .flatMap((folder) => filesIn(folder, ''))
      .filter((file) => !file.includes('node_modules') && statSync(join(ROOT, file)).isFile())
      .flatMap((file) =>
        Array.from(read(file).matchAll(CITED_PAGE), ([, page = '', anchor]) => ({
          file,
          page,
          anchor,
        })),
      );
    expect(citations).to.have.length.above(10);
    expect(citations.filter(({ page, anchor }) => !exists(page, anchor))).to.deep.equal([]);
  });
});
