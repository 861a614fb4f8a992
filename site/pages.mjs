/** Copies the manual into one folder for VitePress. A file of the repository that a page links to becomes a page too. */

import { cpSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join, posix } from 'node:path';
import { fileURLToPath } from 'node:url';

export const ROOT = fileURLToPath(new URL('..', import.meta.url));
export const PAGES = join(ROOT, 'site/dist-pages');

export const read = (path) => readFileSync(join(ROOT, path), 'utf8');

/** A fenced block or inline code, which stays as it is, or a link up to the end of its path. */
const CODE_OR_LINK = /^ *```[^]*?^ *```$|`[^`\n]*`|(\[[^\]]*\]\()(?!https?:|#)([^)\s#]+)/gm;
/** The protocol's page has blocks in these forms, which no highlighter knows. */
const OWN_LANGUAGE = /^```(?:wire|hex)$/m;
const PICTURE = /\.(png|svg)$/;
const LANGUAGES = {
  service: 'ini',
  conf: 'nginx',
  Dockerfile: 'docker',
  LICENSE: 'text',
  qnt: 'text',
};

/** A web server answers a folder's address with its index. */
export const pageOf = (path) =>
  path.endsWith('.md') ? path.replace(/README\.md$/, 'index.md') : `${path}.source.md`;

function write(path, text) {
  mkdirSync(dirname(join(PAGES, path)), { recursive: true });
  writeFileSync(join(PAGES, path), text);
}

function listingOf(path) {
  const ending = path.split(/[./]/).at(-1);
  const [fence, language] = ['`````', LANGUAGES[ending] ?? ending];
  return `---\nsearch: false\naside: false\n---\n# ${path}\n\n${fence}${language}\n${read(path)}${fence}\n`;
}

export function copyPages() {
  rmSync(PAGES, { recursive: true, force: true });
  const manual = readdirSync(join(ROOT, 'docs'), { recursive: true })
    .filter((name) => name.endsWith('.md'))
    .map((name) => `docs/${name.replaceAll('\\', '/')}`);
  // The loop also visits the files that it adds.
  const files = new Set(['README.md', ...manual]);
  for (const file of files) {
    const relink = (whole, text, target) => {
      if (target === undefined) return whole.replace(OWN_LANGUAGE, '```text');
      files.add(posix.join(posix.dirname(file), target));
      return `${text}./${PICTURE.test(target) ? target : pageOf(target)}`;
    };
    if (PICTURE.test(file)) cpSync(join(ROOT, file), join(PAGES, file));
    else if (file.endsWith('.md')) write(pageOf(file), read(file).replace(CODE_OR_LINK, relink));
    else write(pageOf(file), listingOf(file));
  }
  const playground = read('dist/src/page/files/playground.html');
  write('public/playground.html', playground.replace('<body>', '<body data-home="Manual">'));
}
