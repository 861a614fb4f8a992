/** The remedies that several errors about a service's definition share. */

/** Without the second step, edition 3 would reject the SQL of a causal `apply`. */
export const ADOPT_EDITION =
  "declare `edition: 3`, and `logs: 'call'` in each causal update that uses SQL";

export const OWN_KEYS =
  'move the table to `tables`, or declare it WITHOUT ROWID, with a PRIMARY KEY and no AUTOINCREMENT; then give each new row its key: ' +
  "the `id` of apply's context, or in a forced update SELECT coalesce(max(id), 0) + 1";
