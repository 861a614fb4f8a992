/** What the rows must be after the updates that the store has accepted. The ledger uses none of hearsay's code. */

type Value = string | number | boolean;

/** A task or a board. Its name never changes, and only a doubled update gives two rows one name. */
export interface Row {
  readonly name: string;
  readonly fields: Readonly<Record<string, Value>>;
}

export type Effect =
  | ({ readonly kind: 'add' | 'set' } & Row)
  | { readonly kind: 'count'; readonly name: string; readonly field: string }
  | { readonly kind: 'remove'; readonly name: string };

/** The number of rows with one name. */
const ROWS = 'rows';
const SHOWN_LENGTH = 40;

const show = (value: Value): string => JSON.stringify(value).slice(0, SHOWN_LENGTH);

export class Ledger {
  /** The values that each field may have. Only an uncertain update makes more than one possible. */
  readonly #possible = new Map<string, Map<string, Set<Value>>>();

  constructor(rows: readonly Row[]) {
    for (const row of rows) this.record({ kind: 'add', ...row }, true);
  }

  /** An update is uncertain if its tab ended during the call. It may then have one effect or none. */
  record(effect: Effect, isCertain: boolean): void {
    const fields = this.#possible.get(effect.name) ?? new Map([[ROWS, new Set<Value>([0])]]);
    this.#possible.set(effect.name, fields);
    const change = (field: string, ...values: Value[]): void =>
      void fields.set(field, new Set([...(isCertain ? [] : (fields.get(field) ?? [])), ...values]));
    if (effect.kind === 'remove') return change(ROWS, 0);
    if (effect.kind === 'count') {
      const counts = [...(fields.get(effect.field) ?? [])];
      return change(effect.field, ...counts.map((count) => Number(count) + 1));
    }
    if (effect.kind === 'add') change(ROWS, 1);
    for (const [field, value] of Object.entries(effect.fields)) change(field, value);
  }

  /** Returns one line for each difference. A row may leave fields out, as a page leaves out closed notes. */
  differencesFrom(rows: readonly Row[]): string[] {
    const counts = new Map([...this.#possible.keys()].map((name) => [name, 0]));
    for (const { name } of rows) counts.set(name, (counts.get(name) ?? 0) + 1);
    const counted = [...counts].map(([name, count]): Row => ({ name, fields: { [ROWS]: count } }));
    return [...counted, ...rows].flatMap(({ name, fields }) =>
      Object.entries(fields).flatMap(([field, value]) => {
        const possible =
          this.#possible.get(name)?.get(field) ?? new Set([field === ROWS ? 0 : value]);
        if (possible.has(value)) return [];
        return `${name}: ${field} is ${show(value)}, not ${[...possible].map(show).join(' or ')}`;
      }),
    );
  }
}
