import { isProbe } from '../../base/operation-description.js';
import { formOfRequest } from '../../log/update-form.js';
import type { Query, QueryCall } from '../../wire/messages.js';

const seeksRows = (call: QueryCall): boolean =>
  isProbe(call) && formOfRequest(call).kind === 'writes';

/** Whether a query only looks for the rows that updates edit (rule N9). It runs no service code, and no client sees its data. */
export const isRowCheck = (query: Query): boolean =>
  query.burst === undefined && (query.calls?.every(seeksRows) ?? seeksRows(query));
