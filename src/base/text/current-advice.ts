/** The remedies that several errors about a service's definition share. */

export const OWN_KEYS =
  'move the table to `tables`, or declare it WITHOUT ROWID, with a PRIMARY KEY and no AUTOINCREMENT; then give each new row its key: ' +
  "the `id` of apply's context, or in a forced update SELECT coalesce(max(id), 0) + 1";
