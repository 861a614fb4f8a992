/** Loads `pg`, which only the users of PostgreSQL install. So an application's bundler must not follow the import. */

import { createRequire } from 'node:module';
import type * as Pg from 'pg';

export const pg = createRequire(import.meta.url)('pg') as typeof Pg;
