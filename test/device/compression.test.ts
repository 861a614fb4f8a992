/** The length of a compressed answer shows how alike its values are, so no writer may cause many such answers (rule A41). */

import { expect } from 'chai';
import type { RowsAnswer } from '../../src/base/rows/rows-query.js';
import { putTextOf } from '../../src/wire/deflated-rows.js';
import type { Message } from '../../src/wire/messages.js';
import { DAY_MS } from '../offline/scene.js';
import { RowScene } from './scene.js';

const LOST: Message = { kind: 'pong', serial: 0 };

const deflatedIn = (sent: { isDeflated: boolean }[]) => sent.filter(({ isDeflated }) => isDeflated);

/** Opens a tab, and records the rows that it receives. `alter` may replace an answer that has rows. */
async function openTapped(
  rows: RowScene,
  alter = (answer: Message, _count: number) => answer,
  init = {},
) {
  const sent: { isDeflated: boolean; bytes: number; text: number }[] = [];
  const change = (message: Message): Message => {
    const answer = message.kind === 'answered' ? (message.value as RowsAnswer | null) : null;
    const changes = answer?.kind === 'rows' ? answer.changes : undefined;
    if (changes === undefined || changes.put === '[]') return message;
    const { put } = changes;
    const text = putTextOf(changes).length;
    sent.push({ isDeflated: typeof put !== 'string', bytes: put.length, text });
    return alter(message, sent.length);
  };
  const { tab, watch } = await rows.open({ ...init, change });
  return { sent, tab, watch, shown: watch('counts') };
}

describe('compression of rows', () => {
  it('shrinks each page of the first download to a third', () =>
    RowScene.play(async (rows) => {
      for (const from of [0, 250, 500]) await rows.update('fill', { from, count: 250 });
      const { sent, shown } = await openTapped(rows);
      await rows.agrees(shown, 'counts');
      await rows.answered(shown);
      expect(sent).to.have.length.above(1);
      for (const { bytes, text } of sent) expect(bytes).to.be.below(text / 3);
    }));

  for (const [way, held, added] of [
    ['a sketch', 250, 20],
    ['a list of ids', 2, 100],
  ] as const)
    it(`leaves out the later changes that ${way} finds`, () =>
      RowScene.play(async (rows) => {
        await rows.update('fill', { from: 0, count: held });
        const { sent, shown } = await openTapped(rows);
        await rows.agrees(shown, 'counts');
        await rows.answered(shown);
        sent.length = 0;
        await rows.update('fill', { from: held, count: added });
        await rows.agrees(shown, 'counts');
        expect(Math.max(...sent.map(({ text }) => text))).to.be.above(8192);
        expect(deflatedIn(sent)).to.deep.equal([]);
      }));

  it('shrinks the downloads of any number of scopes', () =>
    RowScene.play(async (rows) => {
      const { sent, watch } = await openTapped(rows);
      for (const ws of ['a', 'b', 'c', 'd', 'e']) {
        await rows.update('fill', { ws, from: 0, count: 100 });
        await rows.answered(watch('counts', { ws }));
      }
      expect(deflatedIn(sent)).to.have.length(5);
    }));

  it('ends once three downloads have lost their answer', () =>
    RowScene.play(async (rows) => {
      await rows.update('fill', { from: 0, count: 100 });
      const lose = (answer: Message, count: number): Message => (count <= 5 ? LOST : answer);
      const { sent, shown } = await openTapped(rows, lose);
      await rows.scene.becomes('the sixth answer', () => sent.length > 5);
      await rows.answered(shown);
      expect(deflatedIn(sent)).to.have.length(3);
    }));

  /** Kills a new tab as the answer to its download arrives, and returns whether that answer was compressed. */
  async function reload(rows: RowScene): Promise<boolean> {
    const { sent, tab } = await openTapped(rows, () => LOST);
    await rows.scene.becomes('an answer with rows', () => sent.length > 0);
    tab.crash();
    return deflatedIn(sent).length > 0;
  }

  it('pauses for a day once three tabs have ended during their download', () =>
    RowScene.play(
      async (rows) => {
        await rows.update('fill', { from: 0, count: 100 });
        for (const isDeflated of [true, true, true, false, false])
          expect(await reload(rows)).to.equal(isDeflated);
        expect(rows.logs.texts.size, 'stored tries').to.equal(3);
      },
      DAY_MS,
      async (rows) => {
        expect(await reload(rows)).to.equal(true);
        expect(rows.logs.texts.size, 'stored tries').to.equal(1);
      },
    ));

  it('is off if the device cannot count its tries', () =>
    RowScene.play(async (rows) => {
      await rows.update('fill', { from: 0, count: 100 });
      const before = (_step: unknown, isForRows: boolean): void => {
        if (isForRows) throw new Error('the disk is broken');
      };
      const { sent, shown } = await openTapped(rows, undefined, { before });
      await rows.answered(shown);
      expect(sent).to.have.length(1);
      expect(deflatedIn(sent)).to.deep.equal([]);
    }));
});
