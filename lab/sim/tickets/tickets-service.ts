/** Adds tickets to a service. A punch edits a ticket's row, on each of the paths of rule N9. */

import { z } from 'zod';
import { defineService, inputOfService, type Service } from '../../../src/engine/service/define.js';
import type { MergedDatabase } from '../../../src/engine/contract/table-definition.js';
import type { Database } from '../../../src/platform/ports/database.js';
import { NO_BOARD, notePayment } from '../workloads/boards-service.js';

export const PUNCHES = ['punch', 'checkedPunch', 'loggedPunch', 'forcedPunch'] as const;

const TICKET = z.object({ ticket: z.string() });
const PUNCH = TICKET.extend({ ifMissing: z.enum(['refuse', 'skip']) });
export type Punch = z.output<typeof PUNCH>;

const tables = { tickets: { key: TICKET.shape, counters: ['punches'] } } as const;

function punch(db: Database, { ticket, ifMissing }: Punch): void {
  (db as MergedDatabase<typeof tables>).add('tickets', { ticket }, { punches: 1 }, { ifMissing });
}

/** Returns null if the ticket has no row. */
export const punchesOf = (db: Database, ticket: string): number | null =>
  db.get<{ punches: number }>('SELECT punches FROM tickets WHERE ticket = ?', [ticket])?.punches ??
  null;

export function withTickets(plain: Service): Service {
  const base = inputOfService(plain);
  return defineService({
    ...base,
    tables: { ...base.tables, ...tables },
    queries: {
      ...base.queries,
      punches: { args: TICKET, run: (db, { ticket }) => punchesOf(db, ticket) },
    },
    updates: {
      ...base.updates,
      issueTicket: { ordering: 'causal', args: TICKET, apply: (db, key) => db.put('tickets', key) },
      voidTicket: {
        ordering: 'causal',
        args: TICKET,
        apply: (db, key) => db.remove('tickets', key),
      },
      punch: { ordering: 'causal', args: PUNCH, apply: punch },
      checkedPunch: { ordering: 'causal', args: PUNCH, check: () => undefined, apply: punch },
      loggedPunch: { ordering: 'causal', logs: 'call', args: PUNCH, apply: punch },
      forcedPunch: {
        ordering: 'forced',
        args: PUNCH,
        apply(db, args, context) {
          if (base.name === 'boards') notePayment(db, NO_BOARD, args.ticket, context);
          punch(db, args);
          return null;
        },
      },
    },
  });
}
