import { NOW } from '../../base/operation-description.js';
import type { Query, QueryCall } from '../../wire/messages.js';

const seeksRows = ({ operation, made }: QueryCall): boolean =>
  operation === NOW.name && made?.needs !== undefined && made.needsAt === undefined;

/** Whether a query only looks for the rows that updates edit (rule N9). It runs no service code, and no client sees its data. */
export const isRowCheck = (query: Query): boolean =>
  query.burst === undefined && (query.calls?.every(seeksRows) ?? seeksRows(query));
