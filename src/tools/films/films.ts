/** Finds the films of the service `movies` by title or id, for the forms of the page and the terminal. */

import { HearsayError } from '../../base/errors.js';
import type { Client } from '../../client/api.js';

/** A search waits for a pause in the typing, because each query also appears in the diagram and the log. */
export const TYPING_MS = 200;

export interface Film {
  readonly movieId: number;
  readonly title: string;
}

/** Whether the service is the film service, whose argument `movieId` also takes a title. */
export const hasFilms = ({
  service,
  operations,
}: Pick<Client, 'service' | 'operations'>): boolean =>
  service === 'movies' &&
  ['search', 'movie'].every((name) => operations.some((each) => each.name === name));

/** Returns the films of the query `search` or `movie`, or the message of its error. */
export async function findFilms(
  client: Pick<Client, 'query'>,
  query: 'search' | 'movie',
  args: Readonly<Record<string, unknown>>,
): Promise<readonly Film[] | string> {
  try {
    // No update changes a title, so any replica can answer.
    const { value } = await client.query(query, args, { consistency: 'causal' });
    return filmsIn(value);
  } catch (error) {
    if (!(error instanceof HearsayError)) throw error;
    return error.message;
  }
}

/** Returns the films that an answer is or lists. */
export const filmsIn = (value: unknown): Film[] => [value].flat().filter(isFilm);

const isFilm = (value: unknown): value is Film =>
  typeof value === 'object' && value !== null && 'movieId' in value && 'title' in value;
