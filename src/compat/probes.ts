/** Recognises the probes of all releases. Up to 0.6.0, a probe is a query for the time with a precondition. */

import { NOW, PROBE } from '../base/operation-description.js';
import type { Query, QueryCall } from '../wire/messages.js';

export const isProbe = ({ operation, precondition }: QueryCall): boolean =>
  precondition !== null && (operation === PROBE || operation === NOW.name);

const asReleased = <Call extends QueryCall>(call: Call): Call =>
  isProbe(call) ? { ...call, operation: NOW.name } : call;

export const withReleasedProbes = (query: Query): Query =>
  query.calls === undefined ? asReleased(query) : { ...query, calls: query.calls.map(asReleased) };
