/** The pages whose code blocks a reader can follow in one project, and what they need. */

import { spawnSync } from 'node:child_process';

/** Pages that share a cluster are neighbours, and the pages that change files come last. */
export const CODING_PAGES = [
  'coding/services',
  'coding/client',
  'coding/retries',
  'coding/queries',
  'coding/live-queries',
  'coding/offline',
  'coding/http',
  'coding/tables',
  'coding/transactions',
  'coding/shops',
  'coding/references',
  'coding/device',
  'coding/groups',
  'coding/changes',
  'coding/permissions',
  'reference/http',
  'coding/recipes',
  'coding/imports',
  'coding/search',
  'coding/testing',
  'coding/migrations',
].map((name) => `docs/${name}.md`);

export const PRELUDES: Readonly<Record<string, string>> = {
  'docs/reference/http.md': `import { createToken } from 'hearsay';
    const getToken = () => createToken({ keyFile: 'token.key', user: 'bob', claims: { shop: 'north' } });`,
};

export const hasPrograms = ['bash', 'curl', 'jq', 'python3'].every(
  (program) => spawnSync(program, ['--version']).status === 0,
);
