/**
 * Forced (totally ordered) updates sell each ticket once. Two buyers ask for the last ticket at two front ends,
 * and only one gets it. Applause is causal: it can be counted in any order, and needs no primary.
 *
 *     node dist/examples/last-ticket.js
 */

import {
  checkConvergence,
  connect,
  defineService,
  HearsayError,
  refuse,
  startCluster,
} from 'hearsay';
import { z } from 'zod';

const SHOW = z.string().min(1).max(80).describe('1 to 80 characters');

interface Tickets {
  readonly tickets: number;
  readonly sold: number;
}

const tickets = defineService({
  name: 'tickets',
  version: 1,
  tables: {
    applause: { key: { show: SHOW }, counters: ['hands'] },
    // Only forced updates write this table, so no other write can come between their read and their write.
    shows: {
      ordering: 'forced',
      key: { show: SHOW },
      columns: { tickets: z.int(), sold: z.int() },
    },
  },
  queries: {
    left: {
      about: 'How many tickets are left, and how much applause there was',
      anonymous: true,
      args: z.object({ show: SHOW }),
      run(db, { show }) {
        const found = db.get<Tickets>('SELECT tickets, sold FROM shows WHERE show = ?', [show]);
        if (found === undefined) return refuse(`there is no show ${show}`);
        const sql = 'SELECT hands FROM applause WHERE show = ?';
        const hands = db.get<{ hands: number }>(sql, [show])?.hands ?? 0;
        return { left: found.tickets - found.sold, hands };
      },
    },
  },
  updates: {
    open: {
      about: 'Sell tickets for a show',
      anonymous: true,
      ordering: 'forced',
      args: z.object({ show: SHOW, tickets: z.int().min(1).max(1000) }),
      apply(db, { show, tickets }) {
        const isOpen = db.get('SELECT 1 FROM shows WHERE show = ?', [show]) !== undefined;
        if (isOpen) return refuse(`tickets for ${show} are sold already`);
        return db.put('shows', { show, tickets, sold: 0 });
      },
    },
    buy: {
      about: 'Buy the next ticket; gives its number',
      anonymous: true,
      ordering: 'forced',
      args: z.object({ show: SHOW }),
      // The primary runs forced updates one after another, so each buyer reads the previous sale.
      apply(db, { show }) {
        const found = db.get<Tickets>('SELECT tickets, sold FROM shows WHERE show = ?', [show]);
        if (found === undefined) return refuse(`there is no show ${show}`);
        if (found.sold === found.tickets) return refuse(`${show} is sold out`);
        db.patch('shows', { show }, { sold: found.sold + 1 });
        return { ticket: found.sold + 1 };
      },
    },
    clap: {
      about: 'Applaud',
      anonymous: true,
      ordering: 'causal',
      args: z.object({ show: SHOW }),
      apply(db, { show }) {
        db.ensure('applause', { show });
        db.add('applause', { show }, { hands: 1 });
      },
    },
  },
});

// The test keeps the forced updates in order, and shuffles the causal updates around them.
const tried = await checkConvergence(tickets, {
  histories: 5,
  makeUpdate(random) {
    const operation = random.pick(['open', 'buy', 'buy', 'clap']);
    const show = random.pick(['Hamlet', 'Lear']);
    return { operation, args: operation === 'open' ? { show, tickets: 2 } : { show }, user: '' };
  },
});
console.log(`${tried.updates} updates, ${tried.forced} of them forced: always the same results`);

const cluster = await startCluster({ replicas: 3, frontends: 2, service: tickets });
const [first = '', second = ''] = cluster.frontends;
const ann = await connect([first]);
const bob = await connect([second]);
await ann.update('open', { show: 'Hamlet', tickets: 1 });

const buyers = [ann, bob].map((client) => client.update('buy', { show: 'Hamlet' }));
const told: string[] = [];
for (const outcome of await Promise.allSettled(buyers)) {
  if (outcome.status === 'fulfilled') told.push(`bought ${JSON.stringify(outcome.value.result)}`);
  else if (outcome.reason instanceof HearsayError) told.push(outcome.reason.message);
}
console.log(told.sort().join('; '));

// The primary stops. Applause continues, while `open` waits for the next primary.
const { view } = await ann.status();
await cluster.kill(view?.owner.split('.')[0] ?? 'rm-1');
await bob.update('clap', { show: 'Hamlet' });
await ann.update('open', { show: 'Lear', tickets: 1 });
const { value } = await bob.query('left', { show: 'Hamlet' }, { consistency: 'fresh' });
console.log(`after an election: ${JSON.stringify(value)}`);

await ann.close();
await bob.close();
await cluster.close();
