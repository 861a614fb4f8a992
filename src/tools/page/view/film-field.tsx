/** Lets the user choose a film by its title, or by its number. Each of the two fields follows the other. */

import { useEffect, useRef, useState } from 'preact/hooks';
import type { PageClient } from '../../../browser.js';
import { type Film, findFilms, TYPING_MS } from '../../films/films.js';
import { NotInRow } from './field-view.js';

const MATCHES_SHOWN = 6;

/** The texts of both fields. */
export interface FilmChoice {
  readonly movieId: string;
  readonly title: string;
}

export const choiceOf = ({ movieId, title }: Film): FilmChoice => ({
  movieId: String(movieId),
  title,
});

export function FilmField({
  client,
  choice,
  isInRow,
  issue,
  onChange,
}: {
  client: PageClient;
  choice: FilmChoice;
  isInRow: boolean | undefined;
  /** Why the service has rejected the film. */
  issue: string | undefined;
  onChange: (choice: FilmChoice) => void;
}) {
  const [matches, setMatches] = useState<readonly Film[]>([]);
  const [problem, setProblem] = useState<string | null>(null);
  const titleInput = useRef<HTMLInputElement>(null);
  /** Whether the user has pressed Enter before the search has answered. */
  const wantsBest = useRef(false);
  const cancelSearch = useRef(() => {});
  useEffect(() => () => cancelSearch.current(), []);

  const choose = (film: Film): void => {
    setMatches([]);
    onChange(choiceOf(film));
  };
  /** Empties the other field at once, so that a request never goes to the previous film. */
  const search = (typed: FilmChoice, args: Readonly<Record<string, unknown>> | null): void => {
    cancelSearch.current();
    wantsBest.current = false;
    setMatches([]);
    setProblem(null);
    onChange(typed);
    if (args === null) return;
    let isCurrent = true;
    const ask = async (): Promise<void> => {
      const found = await findFilms(client, 'movieId' in args ? 'movie' : 'search', args);
      if (!isCurrent) return;
      if (typeof found === 'string') return setProblem(found);
      const [best] = found;
      if (best === undefined) return setProblem('No film has these words in its title.');
      if (wantsBest.current || document.activeElement !== titleInput.current) return choose(best);
      setMatches(found);
      onChange({ ...typed, movieId: String(best.movieId) });
    };
    const timer = window.setTimeout(() => void ask(), TYPING_MS);
    cancelSearch.current = () => {
      isCurrent = false;
      clearTimeout(timer);
    };
  };
  const at = matches.findIndex(({ movieId }) => String(movieId) === choice.movieId);
  const marked = matches[at];
  const onKey = (event: KeyboardEvent): void => {
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (event.key === 'Escape' && marked !== undefined) return choose(marked);
    if (event.key === 'Enter' && choice.movieId === '') {
      wantsBest.current = true;
      return event.preventDefault();
    }
    if (marked === undefined || (step === undefined && event.key !== 'Enter')) return;
    event.preventDefault();
    if (step === undefined) return choose(marked);
    onChange({ ...choice, movieId: String((matches[at + step] ?? marked).movieId) });
  };
  return (
    <div class="film">
      <label>
        <span>Film {isInRow === false && <NotInRow />}</span>
        <input
          ref={titleInput}
          name="film"
          role="combobox"
          aria-expanded={matches.length > 0}
          aria-controls="films"
          aria-activedescendant={marked && `film-${marked.movieId}`}
          value={choice.title}
          placeholder="type a title"
          autocomplete="off"
          onFocus={(event) => event.currentTarget.select()}
          onBlur={() => marked && choose(marked)}
          onKeyDown={onKey}
          onInput={({ currentTarget: { value: title } }) =>
            search(
              { title, movieId: '' },
              title.trim() === '' ? null : { title, limit: MATCHES_SHOWN },
            )
          }
        />
      </label>
      <label>
        movieId
        <input
          name="movieId"
          inputMode="numeric"
          required
          aria-invalid={issue === undefined ? undefined : true}
          value={choice.movieId}
          autocomplete="off"
          onInput={({ currentTarget: { value: movieId } }) =>
            search(
              { title: '', movieId },
              /^\d+$/.test(movieId) ? { movieId: Number(movieId) } : null,
            )
          }
        />
      </label>
      <div id="films" role="listbox" aria-label="Films" hidden={matches.length === 0}>
        {matches.map((film) => (
          <div
            key={film.movieId}
            id={`film-${film.movieId}`}
            role="option"
            aria-selected={film === marked}
            // A click would come after the blur, which closes the list.
            onMouseDown={(event) => {
              event.preventDefault();
              choose(film);
            }}
          >
            {film.title}
          </div>
        ))}
      </div>
      {(problem ?? issue) && <p class="problem">{problem ?? `The film ${issue}.`}</p>}
    </div>
  );
}
