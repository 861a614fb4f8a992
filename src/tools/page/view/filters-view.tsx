/** Edits the filters of a table. They apply only on request, because a filter may read the whole table. */

import { useLayoutEffect, useState } from 'preact/hooks';
import { type Filter, type TableLayout, TESTS } from '../table-statements.js';

export const EMPTY_FILTER: Filter = { column: null, test: 'contains', text: '' };

interface FiltersProps {
  readonly table: TableLayout;
  readonly filters: readonly Filter[];
  readonly onApply: (filters: readonly Filter[]) => void;
}

export function FiltersView({ table, filters, onApply }: FiltersProps) {
  const [typed, setTyped] = useState(filters);
  useLayoutEffect(() => setTyped(filters), [filters]);
  return (
    <form
      onSubmit={(event) => {
        event.preventDefault();
        onApply(typed);
      }}
    >
      {typed.map((filter, at) => (
        <div class="toolbar" role="group" aria-label={`condition ${at + 1}`}>
          <FilterFields
            table={table}
            filter={filter}
            onInput={(change) =>
              (change.text === '' ? onApply : setTyped)(typed.with(at, { ...filter, ...change }))
            }
          />
          {at === 0 ? (
            <div class="buttons">
              <button type="submit">Filter</button>
              <button
                type="button"
                title="Add a condition that the rows must also meet"
                onClick={() => setTyped([...typed, EMPTY_FILTER])}
              >
                And …
              </button>
            </div>
          ) : (
            <div class="buttons">
              <button type="button" onClick={() => onApply(typed.toSpliced(at, 1))}>
                Remove
              </button>
            </div>
          )}
        </div>
      ))}
    </form>
  );
}

interface FieldsProps {
  readonly table: TableLayout;
  readonly filter: Filter;
  readonly onInput: (change: Partial<Filter>) => void;
}

function FilterFields({ table: { columns, types }, filter, onInput }: FieldsProps) {
  const isBoolean = types[columns.indexOf(filter.column ?? '')] === 'boolean';
  const hint = filter.test === '=' || filter.test === '≠' ? 'a value, or NULL' : 'text or a number';
  return (
    <>
      <select
        aria-label="filtered column"
        value={filter.column ?? ''}
        onInput={(event) => onInput({ column: event.currentTarget.value || null })}
      >
        <option value="">any column</option>
        {columns.map((column) => (
          <option value={column}>{column}</option>
        ))}
      </select>
      <select
        aria-label="comparison"
        value={filter.test}
        onInput={(event) => onInput({ test: event.currentTarget.value as Filter['test'] })}
      >
        {TESTS.map((test) => (
          <option value={test}>{test}</option>
        ))}
      </select>
      <input
        type="search"
        aria-label="filter"
        placeholder={isBoolean ? 'true or false' : hint}
        value={filter.text}
        onInput={(event) => onInput({ text: event.currentTarget.value })}
      />
    </>
  );
}
