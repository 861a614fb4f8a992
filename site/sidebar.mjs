/** Makes the sidebar from the tables of the manual's index, so that the two cannot differ. */

import { posix } from 'node:path';
import { pageOf, read } from './pages.mjs';

const INDEX = 'docs/README.md';
const RULE_BOOK = 'docs/internals/rules.md';
const OPEN_PARTS = ['Start', 'Concepts'];

/** Lists the pages that begin a row of a table. */
function itemsIn(text, page) {
  return Array.from(text.matchAll(/^\| \[([^\]]+)\]\(([^)#]+\.md)\)/gm), ([, title, target]) => {
    const path = posix.join(posix.dirname(page), target);
    const item = { text: title, link: `/${pageOf(path).replace(/(index)?\.md$/, '')}` };
    return path === RULE_BOOK
      ? { ...item, collapsed: true, items: itemsIn(read(path), path) }
      : item;
  });
}

export const sidebar = read(INDEX)
  .split(/^## /m)
  .slice(1)
  .map((part) => {
    const [text] = part.split('\n');
    return { text, collapsed: !OPEN_PARTS.includes(text), items: itemsIn(part, INDEX) };
  });
