/** Words errors for the page, and shows those of the errors and warnings that are present. */

import { thrownText } from '../../../base/errors.js';
import { STATEMENT_MS } from '../../../base/sql-query.js';

export const ALLOW_MORE_TIME = `Allow ${STATEMENT_MS.most / 60_000} minutes`;

/** A replica names this option of the library. The page has a button in its place. */
const TIMEOUT_REMEDY = 'raise timeoutMs';

/** Whether a query has failed only because its request had too little time. */
export const isOverdue = (error: unknown): boolean => thrownText(error).includes(TIMEOUT_REMEDY);

export const problemOf = (error: unknown): string =>
  thrownText(error).replace(TIMEOUT_REMEDY, 'allow more time');

export const Problems = ({ texts }: { texts: readonly (string | null | undefined)[] }) => (
  <>
    {[...new Set(texts)].map(
      (text) =>
        text && (
          <p class="problem" role="alert">
            {text}
          </p>
        ),
    )}
  </>
);
