import { expect } from 'chai';
import * as fc from 'fast-check';
import { frameOf } from '../../../../src/tools/terminal/frame.js';
import { KEYMAP, SHOP_KEYMAP } from '../../../../src/tools/terminal/keymap.js';
import { lineWidth, plainText } from '../../../../src/tools/terminal/line.js';
import { update } from '../../../../src/tools/terminal/update.js';
import { pressed } from '../support.js';
import { Customer, NO_PLACE } from './customer.js';

const MENU = `
 We are open
  1 menu   2 checkout   3 my orders   4 my details       cart: 7 dishes, £66.95
┌─ 1 menu ─────────────────────────────────────┐┌─ cart ───────────────────────┐
│                          price  left  cart   ││2 × Tomato Soup          £9.00│
│Starters                                      ││1 × Crab Toast           £7.95│
│   Tomato Soup               £4.50    10    ×2││4 × Steak Pie           £50.00│
│   Crab Toast                £7.95     2    ×1││    only 3 left               │
│Mains                                         ││subtotal                £66.95│
│ ▸ Steak Pie                £12.50     3    ×4││Press 2 for delivery and      │
│   Birthday Cake            £24.00  none      ││price.                        │
│                                              ││                              │
│                                              ││                              │
│                                              ││                              │
│                                              ││                              │
│                                              ││                              │
│                                              ││                              │
│                                              ││                              │
│                                              ││                              │
│                                              ││                              │
│                                              ││                              │
└──────────────────────────────────────────────┘└──────────────────────────────┘

 user alice │ via 127.0.0.1:7100 │ level auto → fresh │ seen order:3 rm-1:2
 Enter add  - less  / search  u user  a operations  s replicas  ? help  q quit`;

const CHECKOUT = `
 We are open
  1 menu   2 checkout   3 my orders   4 my details       cart: 7 dishes, £66.95
┌─ 2 delivery, tip and address ────────────────┐┌─ bill ───────────────────────┐
│   ( ) standard   £2.99  45 min               ││2 × Tomato Soup          £9.00│
│   (•) express    £5.49  25 min               ││1 × Crab Toast           £7.95│
│   ( ) collect     free  15 min               ││4 × Steak Pie           £50.00│
│                                              ││    only 3 left               │
│   Tip         £ 1.50                         ││delivery: express        £5.49│
│                                              ││tip                      £1.50│
│   Address     missing: press Enter to add it ││total                   £73.94│
│                                              ││                              │
│ ▸ Place the order: £73.94                    ││                              │
│                                              ││                              │
│                                              ││                              │
│                                              ││                              │
│                                              ││                              │
│                                              ││                              │
│                                              ││                              │
│                                              ││                              │
│Enter: order at this price                    ││                              │
└──────────────────────────────────────────────┘└──────────────────────────────┘

 user alice │ via 127.0.0.1:7100 │ level auto → fresh │ seen order:3 rm-1:2
 Enter choose  u user  a operations  s replicas  ? help  q quit  Tab next`;

const DETAILS = `
 We are open
  1 menu   2 checkout   3 my orders   4 my details       cart: 7 dishes, £66.95
┌─ 4 my details ───────────────────────────────┐┌─ saved details ──────────────┐
│Save or change your name and address          ││Nothing yet. Orders are       │
│                                              ││delivered to the address that │
│first    * Alice                              ││you save here.                │
│last     * Liddell                            ││                              │
│phone    * 01865-276-150                      ││                              │
│postcode * EH99 9ZZ                           ││                              │
│address  * The Deanery, Oxford                ││                              │
│! there is no postcode EH99 9ZZ, says the     ││                              │
│test; check it                                ││                              │
│                                              ││                              │
│                                              ││                              │
│                                              ││                              │
│                                              ││                              │
│                                              ││                              │
│                                              ││                              │
│                                              ││                              │
│                                              ││                              │
└──────────────────────────────────────────────┘└──────────────────────────────┘
 Your details were not saved: the form says why.
 user alice │ via 127.0.0.1:7100 │ level auto → fresh │ seen order:3 rm-1:2
 Enter save  Tab next  F1 help  F4 operations  F5 replicas  Ctrl-C quit`;

const ORDERING = `
 We are open
  1 menu   2 checkout   3 my orders   4 my details       cart: 6 dishes, £54.45
┌─ 2 delivery, tip and address ────────────────┐┌─ bill ───────────────────────┐
│   ( ) standard   £2.99  45 min               ││2 × Tomato Soup          £9.00│
│   (•) express    £5.49  25 min               ││1 × Crab Toast           £7.95│
│   ( ) collect     free  15 min               ││3 × Steak Pie           £37.50│
│                                              ││delivery: express        £5.49│
│   Tip         £ 1.50                         ││tip                      £1.50│
│                                              ││total                   £61.44│
│   Address     Alice Liddell                  ││                              │
│               The Deanery, Oxford            ││                              │
│               OX1 1DP                        ││                              │
│                                              ││                              │
│ ▸ Place the order: £61.44                    ││                              │
│                                              ││                              │
│                                              ││                              │
│                                              ││                              │
│                                              ││                              │
│Enter: order at this price                    ││                              │
└──────────────────────────────────────────────┘└──────────────────────────────┘
 Ordering … 4 s (the replicas may be electing a new primary, or too few
 replicas are running)
 user alice │ level auto → fresh │ copies 2 │ seen order:3 rm-1:2
 Enter choose  u user  a operations  s replicas  ? help  q quit  Tab next`;

/** The test's stamps are at time 0, which the screen shows in the local zone. */
const PLACED_AT = new Date(0).toLocaleString('en-GB', { dateStyle: 'medium', timeStyle: 'short' });

const ORDERS = `
 We are open
  1 menu   2 checkout   3 my orders   4 my details            the cart is empty
┌─ 3 my orders ────────────────────────────────┐┌─ order 2, placed ────────────┐
│ ▸ 2      placed     1 dish         £9.99     ││${PLACED_AT.padEnd(30)}│
│   1      cancelled  6 dishes      £61.44     ││to The Deanery, Oxford, OX1   │
│                                              ││1DP                           │
│                                              ││1 × Tomato Soup          £4.50│
│                                              ││delivery: express        £5.49│
│                                              ││total                    £9.99│
│                                              ││                              │
│                                              ││                              │
│                                              ││                              │
│                                              ││                              │
│                                              ││                              │
│                                              ││                              │
│                                              ││                              │
│                                              ││                              │
│                                              ││                              │
│                                              ││                              │
└──────────────────────────────────────────────┘└──────────────────────────────┘
 Thank you! Order 2 is placed: £9.99 in total. It arrives at The Deanery,
 Oxford, OX1 1DP in about 25 min.
 user alice │ level auto → fresh │ copies 2 │ seen order:3 rm-1:2
 x cancel it  u user  a operations  s replicas  ? help  q quit  Tab next`;

describe('the ordering screen, seen', () => {
  it('is a menu with a cart, a checkout with a bill, and a form', async () => {
    const customer = await Customer.enter();
    customer.press('enter', 'enter', 'down', '+', 'down', '+', '+', '+', '+');
    expect(customer.screen).to.equal(MENU.slice(1));

    customer.press('2', 'down', 'enter', 'end', 'up', 'up');
    customer.type('1.50');
    customer.press('down', 'down');
    expect(customer.screen).to.equal(CHECKOUT.slice(1));

    customer.press('enter');
    customer.register(NO_PLACE);
    expect(customer.screen).to.equal(DETAILS.slice(1));

    customer.press('C-u');
    customer.type('OX1 1DP');
    customer.press('enter', '1', '-', '2', 'end');
    customer.isHeld = true;
    customer.press('enter');
    customer.wait(4);
    expect(customer.screen).to.equal(ORDERING.slice(1));

    customer.isHeld = false;
    customer.answer();
    customer.press('x', 'x', '1', 'g', 'enter', '2', 'end', 'enter');
    expect(customer.screen).to.equal(ORDERS.slice(1));
  });

  it('gives a long message of the day a few lines, and more on a larger screen', async () => {
    const customer = await Customer.enter();
    customer.service.update('setMotd', { text: `${'good food '.repeat(27)}end` }, 'admin', '9');
    customer.press('r');
    expect(customer.screen.split('\n').slice(2, 4).join('\n')).to.match(/good f.*…\n +1 menu/);
    const size = { columns: 80, rows: 40 };
    customer.state = update(customer.state, { kind: 'resized', size }).state;
    expect(customer.screen).to.include('food end').and.not.include('…');
  });

  it('says all of what is wrong with a form where there is room', async () => {
    const customer = await Customer.enter();
    customer.press('4');
    customer.register();
    customer.press('4', 'up', 'up', 'C-u');
    customer.type('0131 496 0123 extension five');
    customer.press('enter');
    const words = customer.screen
      .split('\n')
      .map((line) => line.slice(1, 47).trim())
      .join(' ');
    expect(words).to.include('"extension" is not allowed in a phone number');
  });

  it('has no bill for a tip that is no amount, and waits for none', async () => {
    const customer = await Customer.enter();
    customer.press('enter', '2', 'end', 'up', 'up', 'x');
    expect(customer.screen).to.include('Correct the tip').and.not.include('being asked for');
    customer.press('backspace', '1', ',', '5', '0');
    expect(customer.screen).to.match(/tip +£1\.50/);
  });

  it('shows the total of a bill that is longer than the screen', async () => {
    const customer = await Customer.enter({ columns: 60, rows: 16 });
    for (const item of ['d1', 'd2', 'd3', 'd4', 'd5']) {
      customer.service.update('setItem', { item, name: item, price: 100, stock: 1 }, 'admin');
    }
    customer.press('r', ...Array.from({ length: 9 }, () => ['enter', 'j']).flat(), '2');
    expect(customer.screen)
      .to.match(/… 9 lines in total/)
      .and.match(/total +£56\.94/);
    expect(customer.screen).to.include('4 my details');
    customer.press('end');
    expect(customer.screen).to.include('▸ Place the order: £56.94');
    customer.press('1');
    expect(customer.screen).to.match(/subtotal +£53\.95/);
  });

  it('is as large as the terminal and safe for it, whatever happens', async () => {
    const keys = [...SHOP_KEYMAP, ...KEYMAP].flatMap(({ bindings }) =>
      bindings.flatMap((binding) => binding.keys),
    );
    const size = fc.record({
      columns: fc.integer({ min: 1, max: 170 }),
      rows: fc.integer({ min: 1, max: 60 }),
    });
    const some = fc.array(fc.constantFrom(...keys, 'x', '日', '7'), { maxLength: 40 });
    const customer = await Customer.enter();
    const { state } = customer;
    await fc.assert(
      fc.property(size, some, fc.boolean(), (terminal, pressedKeys, isHeld) => {
        customer.state = update(state, { kind: 'resized', size: terminal }).state;
        customer.isHeld = isHeld;
        customer.press(...pressedKeys);
        customer.answer();
        const frame = frameOf(pressed(customer.state, 'f1', 'f1'));
        expect(frame).to.have.length(terminal.rows);
        for (const line of frame) {
          expect(plainText(line)).to.not.match(/[\p{Control}\p{Surrogate}]/u);
          if (terminal.columns > 1) expect(lineWidth(line)).to.equal(terminal.columns);
        }
      }),
    );
  });
});
