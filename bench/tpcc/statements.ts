/** The statements that both stores run as they are: the consistency conditions of TPC-C, and a manager's report. */

import { DELIVERED } from './tables.js';

const LINES = 'FROM order_line l WHERE l.w = x.w AND l.d = x.d';
const DELIVERED_CENTS = `(SELECT coalesce(sum(l.amount), 0) FROM orders r CROSS JOIN order_line l
  WHERE r.w = x.w AND r.d = x.d AND r.c = x.c AND l.w = r.w AND l.d = r.d AND l.o = r.o AND l.delivered IS NOT NULL)`;
const ofDistrict = (value: string, name: string): string =>
  `(SELECT ${value} FROM ${name} t WHERE t.w = x.w AND t.d = x.d)`;

/** The twelve conditions, in the specification's order. Each statement counts the rows that break its condition. */
export const CONDITIONS = [
  'warehouse x WHERE ytd <> (SELECT sum(ytd) FROM district t WHERE t.w = x.w)',
  `district x WHERE next_order - 1 <> ${ofDistrict('max(o)', 'orders')} OR next_order - 1 <> ${ofDistrict('max(o)', 'new_order')}`,
  `district x WHERE ${ofDistrict('max(o) - min(o) + 1 - count(*)', 'new_order')} <> 0`,
  `district x WHERE ${ofDistrict('sum(lines)', 'orders')} <> (SELECT count(*) ${LINES})`,
  'orders x WHERE (carrier IS NULL) <> EXISTS (SELECT 1 FROM new_order t WHERE t.w = x.w AND t.d = x.d AND t.o = x.o)',
  `orders x WHERE lines <> (SELECT count(*) ${LINES} AND l.o = x.o)`,
  `orders x WHERE EXISTS (SELECT 1 ${LINES} AND l.o = x.o AND (l.delivered IS NULL) <> (x.carrier IS NULL))`,
  'warehouse x LEFT JOIN (SELECT w, sum(amount) AS paid FROM history GROUP BY w) h USING (w) WHERE ytd <> coalesce(paid, 0)',
  'district x LEFT JOIN (SELECT w, d, sum(amount) AS paid FROM history GROUP BY w, d) h USING (w, d) WHERE ytd <> coalesce(paid, 0)',
  `(SELECT cw AS w, cd AS d, c, sum(amount) AS paid FROM history GROUP BY cw, cd, c) h CROSS JOIN customer x
    WHERE x.w = h.w AND x.d = h.d AND x.c = h.c AND balance <> ${DELIVERED_CENTS} - paid`,
  // The specification states this one for a district before its first delivery. The customers' count of deliveries extends it.
  `district x WHERE ${ofDistrict('count(*)', 'orders')} - ${ofDistrict('count(*)', 'new_order')} <> ${DELIVERED} + ${ofDistrict('sum(deliveries)', 'customer')}`,
  `customer x WHERE balance + ytd <> ${DELIVERED_CENTS}`,
].map((rest) => `SELECT count(*) AS n FROM ${rest}`);

/** The best-selling items, from all order lines. It is no part of TPC-C. */
export const REPORT = `SELECT item.name, sum(l.quantity) AS sold, sum(l.amount) AS cents
  FROM order_line l JOIN item USING (i) GROUP BY item.name ORDER BY cents DESC, item.name LIMIT 20`;
