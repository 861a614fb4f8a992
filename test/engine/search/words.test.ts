/** Plain typing finds a text, and every runtime folds alike (rule A52). */

import { expect } from 'chai';
import { digestOf } from '../../../src/base/digest.js';
import { Ranking } from '../../../src/engine/merged/search/rank.js';
import { foldedWordsOf, WORDS_VERSION } from '../../../src/engine/merged/search/words.js';

const finds = (typed: string, text: string): boolean => new Ranking(typed).rankOf([text]) !== null;

describe('the words of a search', () => {
  it('find a text whatever its case, accents and form are', () => {
    const pairs = {
      cafe: ['Café', 'CAFE\u0301', 'ｃａｆｅ', '“café”', 'le_café', 'ca\u00adfé'],
      hauptstrasse: ['Hauptstraße', 'HAUPTSTRAẞE'],
      'LODZ soren': ['Søren in Łódź'],
      'oeuvre thor dang': ['Œuvre, Þór, Đặng'],
      'istanbul kirmizi': ['İSTANBUL kırmızı'],
      'ελλαδα οδοσ': ['Ελλάδα, οδός', 'ΕΛΛΆΔΑ ΟΔΌΣ'],
      елка: ['Ёлка'],
      'ecole office': ['l’école, oﬃce', "L'École (Office)"],
      'שלום محمد': ['שָׁלוֹם مُحَمَّد'],
      किता: ['मेरी किताब।'],
      서우: ['서울에서', '서울'.normalize('NFD')],
      京都: ['東京都に行く', 'iPhone京都'],
      'iphone 手机': ['新iPhone手机'],
      ガイド: ['旅行ｶﾞｲﾄﾞ'],
      ไทย: ['ภาษาไทยง่าย'],
      '🎉': ['done🎉🎉'],
      '"caf* (%) -_ [^$': ['Café'],
    };
    for (const [typed, texts] of Object.entries(pairs))
      for (const text of texts) expect(finds(typed, text), `${typed} in ${text}`).to.equal(true);
  });

  it('must all begin a word', () => {
    const pairs = [
      ['afe', 'Café'],
      ['дка', 'лодка'],
      ['cafe tea', 'Café'],
      ['cafes', 'Café'],
      ['京都', '京。都'],
      ['%', '100%'],
      ['c_fe', 'cafe'],
      ['cafe OR tea', 'cafe tea'],
      ['', 'cafe'],
      ['\ud83c', '🎉'],
    ] as const;
    for (const [typed, text] of pairs) expect(finds(typed, text), typed).to.equal(false);
  });

  it('rank by the column, and then whole words before prefixes', () => {
    const rows = [
      ['cafe', ''],
      ['cafeteria', 'cafe'],
      ['', 'decafe cafe'],
      ['', 'cafeteria'],
    ];
    expect(rows.map((texts) => new Ranking('cafe').rankOf(texts))).to.eql([0, 1, 2, 3]);
  });

  it('are those of stored indexes, for every character', () => {
    const planes = Array.from({ length: 0x20000 }, (_, code) => `a${String.fromCodePoint(code)}a`);
    const words = foldedWordsOf(planes.join(' ')).join(' ');
    expect([WORDS_VERSION, digestOf(words)]).to.eql([1, '01be00e43d244169869c190124424824']);
  });
});
