/** Stands in for `hearsay` in a service of edition 1 or 2, and makes the changes that follow `hearsay upgrade`. */

import { defineService as define } from 'hearsay';

export * from 'hearsay';

const USING_SQL = ['shelf.like', 'tasks.draw', 'till.compute'];

/** These editions have skipped an edit of a missing row. */
const skipping = (db) =>
  new Proxy(db, {
    get: (_, name) =>
      name === 'patch' || name === 'add'
        ? (...given) => db[name](...given, { ifMissing: 'skip' })
        : db[name]?.bind(db),
  });

export const defineService = ({ edition: _, version, migrations, updates, ...fields }) =>
  define({
    ...fields,
    version: version + 1,
    migrations: { ...migrations, [version + 1]: '' },
    updates: Object.fromEntries(
      Object.entries(updates).map(([name, update]) => [
        name,
        {
          ...update,
          ...(USING_SQL.includes(`${fields.name}.${name}`) && { logs: 'call' }),
          apply: (db, ...rest) => update.apply(skipping(db), ...rest),
        },
      ]),
    ),
  });
