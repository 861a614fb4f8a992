import { expect } from 'chai';
import { hungry } from '../../../src/services/hungry/hungry.js';
import { ALICE, OXFORD } from './small-data.js';

const stored = (details: Partial<typeof ALICE>) =>
  hungry.parse('update', 'register', { ...ALICE, ...OXFORD, ...details }, 'alice');

/** Checks what each text is stored as, and that every replica that checks it again leaves it so. */
function expectStored(name: keyof typeof ALICE, forms: Readonly<Record<string, string[]>>): void {
  for (const [form, texts] of Object.entries(forms)) {
    for (const text of [form, ...texts]) {
      expect(stored({ [name]: text })[name], JSON.stringify(text)).to.equal(form);
    }
  }
}

describe('details as people write them', () => {
  it('have phone numbers in many ways, which are stored in one', () => {
    expectStored('phone', {
      '0131-496-0123': [
        ...['0131 496 0123', '+44 (0)131 496 0123', '(0131) 496-0123', '0131.496.0123'],
        ...['0044 131 496 0123', '0131\u00a0496\u00a00123', '０１３１ ４９６ ０１２３'],
        ...['+44 0131 496 0123', '(+44) 131 496 0123', '00 44 131 496 0123', '0131–496–0123'],
        ...['\u202a+44 131 496 0123\u202c', ' 0131\t496  0123 '],
      ],
      '01314960123': ['+441314960123', '+44(0)1314960123'],
      '001-212-555-0123': ['+1 (212) 555-0123'],
      '0049-30-123456': ['+49 (0)30 123456'],
    });
  });

  it('have phone numbers that stay as they are in the form of old', () => {
    expectStored('phone', { '0044-131-496-0123': [], '555-01234': [], '12345': [] });
  });

  it('have postcodes in many ways, which are stored in one', () => {
    expectStored('postcode', {
      'SW1A 2AA': [
        'SW1A-2AA',
        'sw1a2aa',
        ' SW1A  2AA ',
        'ＳＷ１Ａ ２ＡＡ',
        'SW1A\u00a02AA',
        'SWIA 2AA',
      ],
      'GIR 0AA': [' GIR 0AA', 'gir0aa', 'GIR OAA'],
      'EH1 0AA': ['EH1 OAA', 'eh1oaa'],
      // A letter where either would do stays what it is.
      'W1O 0AX': ['w1o oax'],
    });
  });

  it('have an address of several lines as one', () => {
    expectStored('address', {
      '1 High Street, Old Town, Edinburgh': [
        '1 High Street\nOld Town\nEdinburgh\n',
        '1 High Street,\r\n\tOld Town \r\n\r\nEdinburgh',
      ],
      '1  High Street;Edinburgh': [],
    });
    expectStored('first', { 'Mary Ann': ['Mary\nAnn', 'Mary\tAnn'] });
  });

  const refused: [name: keyof typeof ALICE, text: string, why: string][] = [
    ['phone', '1234', 'like 0131 496 0123, not "1234": it has 4'],
    ['phone', '0131 496 0123 ext 5', ': "ext" is not allowed in a phone number'],
    ['phone', '0131 496 0123 / 0124', ': "/" is not allowed in a phone number'],
    ['postcode', 'sw1a', 'like SW1A 2AA, not "sw1a": that is only its first half'],
    ['postcode', 'nowhere', 'like SW1A 2AA, not "nowhere"'],
  ];
  for (const [name, text, why] of refused) {
    it(`are refused with the reason and an example: ${name} ${text}`, () => {
      expect(() => stored({ [name]: text })).to.throw(why);
    });
  }
});
