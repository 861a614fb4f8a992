/**
 * The page's files, as a front end serves them. Scripts come from here only, and no other page may frame
 * this one: its buttons stop replicas.
 */

import { readFile } from 'node:fs/promises';
import type { HttpAnswer } from '../../platform/ports/transport.js';
import { PACKAGE_ROOT } from '../../platform/package-root.js';

/** The build's output folder for the page. */
const FOLDER = new URL('dist/src/page/files/', PACKAGE_ROOT);

const FILES: Readonly<Record<string, readonly [name: string, contentType: string]>> = {
  '/': ['index.html', 'text/html; charset=utf-8'],
  '/page.js': ['page.js', 'text/javascript; charset=utf-8'],
  '/playground.html': ['playground.html', 'text/html; charset=utf-8'],
  '/page.css': ['page.css', 'text/css; charset=utf-8'],
};

const HEADERS = {
  'Content-Security-Policy':
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src data:; " +
    "connect-src 'self' ws: wss:; base-uri 'none'; form-action 'none'; frame-ancestors 'none'",
  'X-Content-Type-Options': 'nosniff',
  'Referrer-Policy': 'no-referrer',
};

/** The playground has its script inside. The file brings its own policy, which names that script by its hash. */
const PLAYGROUND_HEADERS = { ...HEADERS, 'Content-Security-Policy': "frame-ancestors 'none'" };

/** Returns the file for a path, or null. The page starts as `user`. */
export async function pageFile(path: string, user: string): Promise<HttpAnswer | null> {
  const [name, contentType] = FILES[path] ?? [];
  if (name === undefined || contentType === undefined) return null;
  const text = await readFile(new URL(name, FOLDER), 'utf8');
  const body =
    path === '/' ? text.replace('<body>', `<body data-user="${encodeURIComponent(user)}">`) : text;
  const headers = path === '/playground.html' ? PLAYGROUND_HEADERS : HEADERS;
  return { status: 200, contentType, body, headers };
}
