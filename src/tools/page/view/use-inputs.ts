/** Holds the form's inputs. Typed input comes first, then the chosen row, the shop's saved address, and an example. */

import { useEffect, useLayoutEffect, useState } from 'preact/hooks';
import type { OperationDescription, PageClient } from '../../../browser.js';
import { shopOperations } from '../../shop/model.js';
import type { Row } from '../cells.js';
import { exampleOf, inputOf } from '../examples.js';
import { type Input, type Part, valueText } from '../fields.js';
import { type ChosenRow, valueIn } from '../row-inputs.js';
import type { Cluster } from './cluster.js';
import { findFilms, hasFilms } from '../../films/films.js';
import { choiceOf, type FilmChoice } from './film-field.js';

/** Operations share the input of equal arguments, so that a query finds what an update has just written. */
function inputKeyOf([name, field]: Part, definitions: unknown): string {
  if ('choices' in field) return JSON.stringify([name, field.choices, field.isRequired]);
  if (!('parts' in field || 'item' in field))
    return JSON.stringify([name, field.kind, field.isNullable]);
  const inner = 'parts' in field ? field.parts() : field.item();
  return JSON.stringify([name, field.kind, inner, definitions]);
}

interface Inputs {
  readonly read: (part: Part) => Input;
  readonly write: (part: Part, input: Input) => void;
  /** Whether the row has a value that this field can hold. */
  readonly isInRow: (part: Part) => boolean;
}

/** `values` are the current values of the chosen row. */
export function useInputs(
  { client, api }: Cluster,
  operation: OperationDescription | undefined,
  row: ChosenRow | null,
  values: Row | null,
): Inputs {
  /** Each input remembers the row over which it was typed, so that only a later row replaces it. */
  const [inputs, setInputs] = useState<
    ReadonlyMap<string, { input: Input; row: ChosenRow | null }>
  >(new Map());
  const saved = useSavedDetails(client, operation);
  const keyOf = (part: Part): string => inputKeyOf(part, api?.components.schemas);
  const isInRow = ([name, field]: Part): boolean => {
    const value = valueIn(values ?? {}, name);
    return value === null || inputOf(field, value) !== undefined;
  };
  const editsRow =
    operation?.kind === 'update' &&
    operation.arguments.some(({ name }) => valueIn(values ?? {}, name) !== undefined);
  const read = (part: Part): Input => {
    const [name, field] = part;
    const typed = inputs.get(keyOf(part));
    if (typed?.row === row) return typed.input;
    if (isInRow(part)) return inputOf(field, valueIn(values ?? {}, name));
    // An example, or the input for another row, would overwrite this row's data. A checkbox has no empty state.
    if (editsRow) return field.kind === 'checkbox' && field.isRequired ? 'false' : undefined;
    if (typed !== undefined) return typed.input;
    return inputOf(field, valueIn(saved ?? {}, name)) ?? exampleOf(client?.service ?? '', part);
  };
  const write = (part: Part, input: Input): void =>
    setInputs((now) => new Map(now).set(keyOf(part), { input, row }));
  return { read, write, isInRow };
}

/** Returns the user's details while the form shows the food shop's `checkout`. */
function useSavedDetails(
  client: PageClient | null,
  operation: OperationDescription | undefined,
): Row | null {
  const [details, setDetails] = useState<Row | null>(null);
  const isCheckout =
    operation !== undefined && operation === shopOperations(client?.operations ?? [])?.order;
  useEffect(() => {
    const stopper = new AbortController();
    setDetails(null);
    // After a failure, the user types the address.
    if (isCheckout)
      client?.query('details', {}, { signal: stopper.signal }).then(
        ({ value }) => setDetails(value as Row | null),
        () => {},
      );
    return () => stopper.abort();
  }, [client, isCheckout]);
  return details;
}

/** Holds the chosen film, which is at first the first film of the service. */
export function useFilm(
  client: PageClient | null,
  row: ChosenRow | null,
): [FilmChoice, (choice: FilmChoice) => void] {
  const [first, setFirst] = useState<FilmChoice>({ movieId: '', title: '' });
  const [chosen, setChosen] = useState<FilmChoice | null>(null);
  useEffect(() => {
    if (client === null || !hasFilms(client)) return;
    void findFilms(client, 'search', { limit: 1 }).then((found) => {
      if (typeof found !== 'string' && found[0] !== undefined) setFirst(choiceOf(found[0]));
    });
  }, [client]);
  useLayoutEffect(() => {
    const movieId = valueIn(row?.values ?? {}, 'movieId');
    if (client === null || !hasFilms(client) || movieId === undefined) return;
    const untitled = { movieId: valueText(movieId), title: '' };
    setChosen(untitled);
    void findFilms(client, 'movie', { movieId }).then(([film]) => {
      if (typeof film === 'object') setChosen((now) => (now === untitled ? choiceOf(film) : now));
    });
  }, [row]);
  return [chosen ?? first, setChosen];
}
