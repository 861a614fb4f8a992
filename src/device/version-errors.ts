/** The errors of a page whose service has other tables than the rows that it gets (rule A44). */

import { HearsayError } from '../base/errors.js';
import type { FrontendHello } from '../wire/messages.js';

export const FOREIGN = new HearsayError(
  'VERSION',
  'the cluster has other tables or scopes than this page, so local queries need the network: reload the page',
);

export const OTHER_COLUMNS = new HearsayError(
  'VERSION',
  'the query reads a column or table that the cluster lacks, or defines otherwise: reload the page, or upgrade the cluster or branch',
);

const OLD_BRANCH = new HearsayError(
  'VERSION',
  'this branch runs an earlier version of the service than the page, and cannot send all that the page reads: upgrade the branch',
);

/** At a branch that lacks the page's version, a reload would bring the same page. */
export function withRemedy(
  error: HearsayError | null,
  frontend: FrontendHello | null,
  pageVersion: number,
): HearsayError | null {
  const isOldBranch =
    frontend?.isAtBranch === true && frontend.cluster.serviceVersion[1] < pageVersion;
  return isOldBranch && (error === FOREIGN || error === OTHER_COLUMNS) ? OLD_BRANCH : error;
}
