/**
 * Gives films their titles in the film service. The field `movieId` takes a number or a part of a title, a list of films
 * in the results can be rated, and each request shows the title beside the id.
 */

import type { Arguments, OperationDescription } from '../../wire/messages.js';
import { type Film, filmsIn, hasFilms } from '../films/films.js';
import { goToField, withDraft } from './form.js';
import { only, type Step } from './request.js';
import { clamp } from './scroll.js';
import { draftOf, type Exchange, type FilmSearch, selectedOperation, type State } from './state.js';
import { EMPTY_FIELD, textOf } from './text-field.js';

/** Returns the position of the argument that names a film, or -1. */
const filmFieldOf = (state: State, operation: OperationDescription): number =>
  hasFilms(state) ? operation.arguments.findIndex(({ name }) => name === 'movieId') : -1;

const idIn = (text: string): number | null => (/^\s*\d+\s*$/.test(text) ? Number(text) : null);

/** Returns the text in the film field of the selected form, or null if the form has no such field. */
function typedFilm(state: State): string | null {
  const operation = selectedOperation(state);
  const field = operation && draftOf(state, operation).fields[filmFieldOf(state, operation)];
  return field ? textOf(field) : null;
}

/** Describes the film field of an operation's form: by the title of its id, or else by what it takes. */
export function withFilmField(state: State, operation: OperationDescription): OperationDescription {
  const at = filmFieldOf(state, operation);
  const argument = operation.arguments[at];
  if (argument === undefined) return operation;
  const title = state.titles.get(idIn(typedFilm(state) ?? '') ?? 0);
  const type = title ?? 'a part of a title, or an id';
  return {
    ...operation,
    arguments: operation.arguments.with(at, { ...argument, about: '', type }),
  };
}

/** Returns the search for the title that the user is typing, or null. */
export function openSearch(state: State): FilmSearch | null {
  const { filmSearch: search, focus } = state;
  const operation = selectedOperation(state);
  if (search === null || operation === null || focus !== 'form') return null;
  const isActive = draftOf(state, operation).active === filmFieldOf(state, operation);
  return isActive && search.text === typedFilm(state) ? search : null;
}

/** Starts a search after an edit of the film field. The title of a typed id is looked up too. */
export function afterEdit(before: State, state: State): Step {
  const text = typedFilm(state);
  if (text === null || text === typedFilm(before)) return only(state);
  const movieId = idIn(text);
  if (movieId === null && text.trim() !== '') return startSearch(state, text);
  const closed = { ...state, filmSearch: null };
  const isKnown = movieId === null || state.titles.has(movieId);
  return isKnown
    ? only(closed)
    : { state: closed, requests: [{ kind: 'find-films', text, movieId }] };
}

function startSearch(state: State, text: string): Step {
  // The earlier matches stay until the new ones arrive, so that the list does not flicker.
  const { films = [] } = state.filmSearch ?? {};
  const filmSearch = { text, films, chosen: 0, isPending: true, takesFirst: false, problem: null };
  return {
    state: { ...state, filmSearch },
    requests: [{ kind: 'find-films', text, movieId: null }],
  };
}

/** Stores the films that match a text, or the message of the search's error. */
export function filmsFound(state: State, text: string, found: readonly Film[] | string): State {
  const [films, problem] = typeof found === 'string' ? [[], found] : [found, null];
  const known = withTitles(state, films);
  const { filmSearch: search } = known;
  if (search?.text !== text) return known;
  const next = { ...known, filmSearch: { ...search, films, problem, isPending: false } };
  const [first] = films;
  const isTaken = search.takesFirst && first !== undefined && openSearch(next) !== null;
  return isTaken ? withFilm(next, first) : next;
}

/** Remembers the titles of films, and adds them to the results that name those films. */
export function withTitles(state: State, films: readonly Film[]): State {
  if (films.length === 0) return state;
  const titles = new Map(state.titles);
  for (const { movieId, title } of films) titles.set(movieId, title);
  const exchanges = state.exchanges.map((exchange) => {
    const title = titles.get(Number(exchange.args['movieId']));
    return title === undefined || exchange.title !== null ? exchange : { ...exchange, title };
  });
  return { ...state, titles, exchanges };
}

export function moveInSearch(state: State, search: FilmSearch, by: 1 | -1): State {
  const chosen = clamp(search.chosen + by, 0, Math.max(0, search.films.length - 1));
  return { ...state, filmSearch: { ...search, chosen } };
}

/**
 * Handles Enter while a film field holds a title: replaces the title with the chosen film's id. Returns null if the
 * form is ready to be submitted.
 */
export function chooseFilm(state: State, operation: OperationDescription): Step | null {
  const text = typedFilm(state);
  if (text === null || text.trim() === '' || idIn(text) !== null) return null;
  const search = openSearch(state);
  if (search === null)
    return startSearch(goToField(state, operation, filmFieldOf(state, operation)), text);
  if (search.isPending) return only({ ...state, filmSearch: { ...search, takesFirst: true } });
  const film = search.films[search.chosen];
  return only(film === undefined ? state : withFilm(state, film));
}

/** Puts a film into the selected form, and moves on to the next field if there is one. */
function withFilm(state: State, { movieId }: Film): State {
  const operation = selectedOperation(state);
  if (operation === null) return state;
  const at = filmFieldOf(state, operation);
  return withDraft({ ...state, filmSearch: null }, operation, (draft) => ({
    ...draft,
    fields: draft.fields.with(at, { ...EMPTY_FIELD, before: String(movieId) }),
    active: Math.min(at + 1, draft.fields.length - 1),
    note: null,
  }));
}

/** Returns the films of the newest answer, while the results show them as the rows of a table. */
export function listedFilms(state: State): readonly Film[] {
  const { exchanges, rawResults, filters } = state;
  const outcome = exchanges[0]?.outcome;
  if (!hasFilms(state) || rawResults || filters.results !== '' || outcome?.kind !== 'value')
    return [];
  return Array.isArray(outcome.value) ? filmsIn(outcome.value) : [];
}

/** Opens the form `rate` for the chosen film of the results. */
export function rateListed(state: State): State {
  const film = listedFilms(state)[state.resultsScroll];
  const rate = state.operations.find(({ name }) => name === 'rate');
  if (film === undefined || rate === undefined) return state;
  const drafts = new Map(state.drafts);
  drafts.delete(rate.name);
  const filters = { ...state.filters, operations: '' };
  return withFilm(
    { ...state, drafts, filters, selected: rate.name, focus: 'form', zoomed: false },
    film,
  );
}

/** Returns the query that shows the effect of an update of a film. */
export function filmQueryAfter(
  state: State,
  { operation, args }: Exchange,
): { operation: OperationDescription; args: Arguments } | undefined {
  const name = 'tag' in args ? 'tags' : 'rating';
  const query = state.operations.find((each) => each.name === name);
  if (query === undefined || filmFieldOf(state, operation) < 0) return undefined;
  return { operation: query, args: { movieId: args['movieId'] } };
}
