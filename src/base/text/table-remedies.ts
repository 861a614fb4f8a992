/** The remedies for tables that differ between builds, and for rows without a parent. */

export const SAME_TABLES =
  'give the later build the key and the type of the earlier build, and the earlier default in `firstDefaults`; then rebuild each replica that has misread rows';

export const orphanRemedy = (sql: string): string =>
  `restore the parents, or change or remove those rows with your updates; to list them: hearsay sql "${sql}"`;
