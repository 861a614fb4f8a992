/** `simulate` lets branches decide the updates of their homes (rule Q3). */

import { expect } from 'chai';
import { z } from 'zod';
import { playService } from '../../../lab/own-service/play.js';
import type { Random } from '../../../src/base/random.js';
import { refuse } from '../../../src/base/refusal.js';
import { defineService, type Service } from '../../../src/engine/service/define.js';
import { checkConvergence } from '../../../src/tools/kit/check-convergence.js';
import type { DoneUpdates } from '../../../src/tools/kit/earlier-updates.js';

const shop = z.string();

/** Each shop numbers its own cards, but looks at all shops for the holder. */
const cards: Service = defineService({
  name: 'cards',
  tables: {
    cards: {
      ordering: 'forced',
      home: 'shop',
      key: { shop, number: z.int() },
      columns: { holder: z.int() },
    },
  },
  queries: {
    cards: { args: z.object({}), run: (db) => db.all('SELECT * FROM cards ORDER BY shop, number') },
  },
  updates: {
    issue: {
      ordering: 'forced',
      home: 'shop',
      args: z.object({ shop, holder: z.int() }),
      apply(db, card) {
        if (db.get('SELECT 1 FROM cards WHERE holder = ?', [card.holder])) return refuse('has one');
        const { length } = db.all('SELECT 1 FROM cards WHERE shop = ?', [card.shop]);
        return db.put('cards', { ...card, number: length + 1 });
      },
    },
  },
});

type Ask = (query: string, args: Record<string, never>, user: string) => unknown;
const cardsOf = (ask: Ask) =>
  ask('cards', {}, 'ann') as { shop: string; number: number; holder: number }[];

/** Half of the calls are for the holder who has just got a card. */
const makeUpdate = (random: Random, done: DoneUpdates) => ({
  operation: 'issue',
  args: {
    shop: random.pick(['north', 'south', 'Web shop']),
    holder: done('issue').length - random.below(2),
  },
  user: 'ann',
});

describe('simulate with homes', function () {
  this.timeout(120_000);

  it('keeps a rule within each home', async () => {
    const promises = {
      'no number is skipped': (ask: Ask) =>
        cardsOf(ask).every(
          (card, at, all) => card.number === 1 || all[at - 1]?.number === card.number - 1,
        ),
    };
    expect((await playService(cards, { makeUpdate, promises }, 1)).updates).to.be.above(5);
  });

  it('finds that a rule across homes breaks, which one order of all updates hides', async () => {
    const promises = {
      'nobody has two cards': (ask: Ask) =>
        new Set(cardsOf(ask).map(({ holder }) => holder)).size === cardsOf(ask).length,
    };
    await checkConvergence(cards, { histories: 2, makeUpdate, promises });
    let story = '';
    for (let seed = 1; seed <= 5 && story === ''; seed++)
      story = await playService(cards, { makeUpdate, promises }, seed).then(() => '', String);
    expect(story).to.match(/nobody has two cards[^]*is cut off[^]*a rule across homes/);
  });
});
