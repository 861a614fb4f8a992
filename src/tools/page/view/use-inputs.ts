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
  /** Takes the untouched fields from `values`, which are by default the row's shown values. */
  readonly read: (part: Part, values?: Row | null) => Input;
  readonly write: (part: Part, input: Input) => void;
  /** Whether the row has a value that this field can hold. */
  readonly isInRow: (part: Part) => boolean;
  /** Whether the field shows the row's value, and not what the user has typed. */
  readonly followsRow: (part: Part) => boolean;
  /** Lets saved fields follow their row again, unless the user has changed them since this render. */
  readonly release: (parts: readonly Part[]) => void;
  readonly editsRow: boolean;
}

/** An input, and the row over which the user has typed it. */
interface Typed {
  readonly input: Input;
  readonly row: ChosenRow | null;
}

/** `shownValues` are the current values of the chosen row. */
export function useInputs(
  { client, api }: Cluster,
  operation: OperationDescription | undefined,
  row: ChosenRow | null,
  shownValues: Row | null,
): Inputs {
  const [typed, setTyped] = useState<ReadonlyMap<string, Typed>>(new Map());
  const saved = useSavedDetails(client, operation);
  const sharedKeyOf = (part: Part): string => inputKeyOf(part, api?.components.schemas);
  /** An edit of a row counts only for its operation. Otherwise a query's key would redirect the update. */
  const editKeyOf = (part: Part): string =>
    row === null ? sharedKeyOf(part) : `${operation?.name} ${sharedKeyOf(part)}`;
  const editOf = (part: Part): Typed | undefined => {
    const edit = typed.get(editKeyOf(part));
    return edit?.row === row ? edit : undefined;
  };
  const isInRow = ([name, field]: Part, values = shownValues): boolean => {
    const value = valueIn(values ?? {}, name);
    return value === null || inputOf(field, value) !== undefined;
  };
  const editsRow =
    operation?.kind === 'update' &&
    operation.arguments.some(({ name }) => valueIn(shownValues ?? {}, name) !== undefined);
  const read = (part: Part, values = shownValues): Input => {
    const [name, field] = part;
    const edit = editOf(part);
    if (edit !== undefined) return edit.input;
    if (isInRow(part, values)) return inputOf(field, valueIn(values ?? {}, name));
    // An example, or the input for another row, would overwrite this row's data. A checkbox has no empty state.
    if (editsRow) return field.kind === 'checkbox' && field.isRequired ? 'false' : undefined;
    const shared = typed.get(sharedKeyOf(part));
    if (shared !== undefined) return shared.input;
    return inputOf(field, valueIn(saved ?? {}, name)) ?? exampleOf(client?.service ?? '', part);
  };
  const write = (part: Part, input: Input): void =>
    setTyped((now) =>
      new Map(now).set(sharedKeyOf(part), { input, row }).set(editKeyOf(part), { input, row }),
    );
  const release = (parts: readonly Part[]): void => {
    const released = new Set(parts.filter((part) => isInRow(part)).map(editOf));
    setTyped((now) => new Map([...now].filter(([, edit]) => !released.has(edit))));
  };
  const followsRow = (part: Part): boolean => isInRow(part) && editOf(part) === undefined;
  return { read, write, isInRow, followsRow, release, editsRow };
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

/** Holds the chosen film, which is at first the first film of the service. Each operation begins with the row's film. */
export function useFilm(
  client: PageClient | null,
  operation: OperationDescription | undefined,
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
  }, [row, operation?.name]);
  return [chosen ?? first, setChosen];
}
