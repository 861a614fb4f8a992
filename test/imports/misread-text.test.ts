import { expect } from 'chai';
import { withoutMisreading } from '../../src/imports/cells/text.js';

describe('text that was read in the wrong code page', () => {
  it('becomes what it was', () => {
    const texts = [
      'Cité',
      'À nous',
      'Déjà vu',
      'Åsa',
      'Singin’',
      'Žižek',
      '“x” – …',
      'Сталкер',
      '千と千尋',
      '8½',
      '😀',
    ];
    for (const text of texts) {
      // What windows-1252 has no character for stays a control character.
      const misread = Array.from(Buffer.from(text), (byte) => {
        const character = new TextDecoder('windows-1254').decode(Uint8Array.of(byte));
        const western: Readonly<Record<number, string>> = {
          0xd0: 'Ð',
          0x8e: 'Ž',
          0x9e: 'ž',
          0xf0: 'ð',
        };
        return western[byte] ?? character;
      }).join('');
      expect(misread).not.to.equal(text);
      expect(withoutMisreading(misread), misread).to.equal(text);
    }
  });

  it('stays as it is where it was right', () => {
    const texts = [
      'Toy Story',
      'Cité',
      'São Paulo',
      'AÇÃO',
      'Ðe',
      'CAFÉ…',
      'IRÃ…',
      'Ã©té – été',
      'Åsa',
      'Über',
      'Ï',
      'Ελλάδα',
    ];
    for (const text of texts) expect(withoutMisreading(text)).to.equal(text);
  });
});
