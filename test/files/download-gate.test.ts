/** The turns of HTTP downloads, in virtual time. */

import { expect } from 'chai';
import { LIMITS } from '../../src/base/limits.js';
import { RequestEnd } from '../../src/base/request-signal.js';
import { DownloadGate } from '../../src/server/files/download-gate.js';

/** A gate whose turns are all taken, and whose timers fire on request. */
function fullGate() {
  const timers = new Set<() => void>();
  const due: (() => void)[] = [];
  let nowMs = 0;
  const gate = new DownloadGate({
    monotonicMs: () => nowMs,
    soon: (run: () => void) => due.push(run),
    wallMs: () => 0,
    after: (_ms: number, fire: () => void) => (
      timers.add(fire), { cancel: () => timers.delete(fire) }
    ),
  });
  const reads: (() => void)[] = [];
  const begin = () => {
    const end = new RequestEnd();
    const read = () => new Promise<string>((resolve) => void reads.push(() => resolve('begun')));
    return { end, outcome: gate.begin(end, read).catch(({ code }: { code: string }) => code) };
  };
  return {
    gate,
    timers,
    reads,
    begin,
    endTurn: (ms = 0) => {
      nowMs += ms;
      for (const run of due.splice(0)) run();
    },
    first: Array.from({ length: LIMITS.readingDownloads }, begin),
  };
}

describe('the gate of downloads', () => {
  it('admits the next download while an earlier one waits for its reader', async () => {
    const { gate, reads, begin, endTurn, first } = fullGate();
    const [gone, next] = [begin(), begin()];
    gone.end.abort();
    endTurn();
    endTurn();
    expect(reads).to.have.length(LIMITS.readingDownloads);
    reads[0]?.();
    expect(await first[0]?.outcome).to.equal('begun');
    expect(reads).to.have.length(LIMITS.readingDownloads + 1);
    reads.at(-1)?.();
    expect([await gone.outcome, await next.outcome]).to.deep.equal(['UNAVAILABLE', 'begun']);
    for (const { end } of [...first, next]) end.abort();
    expect(gate.open).to.equal(0);
  });

  for (const [ending, lastTurn] of [
    ['a turn brings no download', ({ endTurn }) => endTurn()],
    ['a second has passed', ({ begin, endTurn }) => (begin(), endTurn(1000))],
  ] as [string, (gate: ReturnType<typeof fullGate>) => void][])
    it(`keeps turns short for new connections until ${ending}`, async () => {
      const full = fullGate();
      full.begin();
      full.reads[0]?.();
      await full.first[0]?.outcome;
      for (let turn = 0; turn < 5; turn++) {
        full.begin();
        full.endTurn();
      }
      expect(full.reads).to.have.length(LIMITS.readingDownloads);
      lastTurn(full);
      expect(full.reads).to.have.length(LIMITS.readingDownloads + 1);
    });

  it('lets a download that has begun read at once', async () => {
    const { gate, begin } = fullGate();
    begin();
    expect(await gate.reading(async () => 'piece')).to.equal('piece');
  });

  it('bounds the wait for a turn, and for the first bytes', async () => {
    const { timers, begin, first } = fullGate();
    const waiting = begin();
    for (const fire of timers) fire();
    expect([await first[0]?.outcome, await waiting.outcome]).to.deep.equal([
      'TIMEOUT',
      'OVERLOADED',
    ]);
  });
});
