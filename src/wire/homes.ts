/** The update that puts homes in force (rule Q2). */

import * as z from 'zod';

/** The built-in forced update whose arguments are `Homes`. Only a member submits it. */
export const ADD_HOMES = '!homes';

/** The names of the updates, and the identities of the tables, that have a home. */
export const HOMES = z.object({
  updates: z.array(z.string()).readonly(),
  tables: z.array(z.string()).readonly(),
});

export type Homes = z.output<typeof HOMES>;

export const NO_HOMES: Homes = { updates: [], tables: [] };

export const isEmpty = ({ updates, tables }: Homes): boolean =>
  updates.length + tables.length === 0;

export const isWithin = (some: Homes, all: Homes): boolean =>
  some.updates.every((name) => all.updates.includes(name)) &&
  some.tables.every((name) => all.tables.includes(name));
