import { expect } from 'chai';
import { EventLog } from '../../../src/server/shared/event-log.js';
import { VirtualScheduler } from '../../../lab/sim/hosts/virtual-scheduler.js';

const PERIOD_MS = 100;

describe('those who watch the gossip log', () => {
  /** A process that has noted 25 events; what it sent, as `LINK EVENT`. */
  function open() {
    const scheduler = new VirtualScheduler();
    const sent: string[] = [];
    const log = new EventLog({
      host: 'rm-1',
      sink: { trace: () => {} },
      scheduler,
      links: {
        send: (link, { events }) => sent.push(...events.map(({ event }) => `${link} ${event}`)),
      },
    });
    for (let i = 1; i <= 25; i++) log.note({ event: `old ${i}` });
    return { scheduler, sent, log };
  }

  const pass = (scheduler: VirtualScheduler, ms = PERIOD_MS): void =>
    scheduler.runUntil(scheduler.monotonicMs() + ms);

  it('get the recent events first, then what comes, each once', () => {
    const { scheduler, sent, log } = open();
    log.onMessage(1, { kind: 'watch', on: true });
    expect(sent).to.have.length(25);
    log.note({ event: 'new' });
    log.onMessage(2, { kind: 'watch', on: true });
    pass(scheduler);
    expect(sent.filter((line) => line.startsWith('1 '))).to.have.length(26);
    expect(sent.filter((line) => line === '2 new')).to.have.length(1);
    expect(sent).to.have.length(52);
  });

  it('get the recent events once a tenth of a second, however often they switch off and on', () => {
    const { scheduler, sent, log } = open();
    for (let i = 0; i < 100; i++) {
      log.onMessage(1, { kind: 'watch', on: true });
      log.onLinkDown(1);
    }
    log.onMessage(1, { kind: 'watch', on: true });
    expect(sent).to.have.length(25);
    log.note({ event: 'new' });
    pass(scheduler);
    expect(sent.slice(25)).to.deep.equal(['1 new']);
    log.onLinkDown(1);
    log.onMessage(1, { kind: 'watch', on: true });
    expect(sent, 'later they do').to.have.length(52);
    pass(scheduler);
    expect(scheduler.nextDueMs(), 'no timer is left').to.equal(null);
  });

  it('get what other processes told while somebody else watched, and each of it once', () => {
    const { scheduler, sent, log } = open();
    log.onMessage(1, { kind: 'watch', on: true });
    log.pass({ at: 30, host: 'rm-2', event: 'far 1' });
    pass(scheduler);
    log.pass({ at: 31, host: 'rm-2', event: 'far 2' });
    log.onMessage(2, { kind: 'watch', on: true });
    pass(scheduler);
    const far = sent.filter((line) => line.includes('far'));
    expect(far.toSorted()).to.deep.equal(['1 far 1', '1 far 2', '2 far 1', '2 far 2']);
    log.onLinkDown(1);
    log.onLinkDown(2);
    sent.length = 0;
    log.onMessage(3, { kind: 'watch', on: true });
    expect(sent, 'now the others tell it themselves').to.have.length(25);
  });

  it('get what comes at once a bounded number a tenth of a second, and hear of what is left out', () => {
    const { scheduler, sent, log } = open();
    log.onMessage(1, { kind: 'watch', on: true });
    for (let i = 0; i < 5100; i++) log.note({ event: 'new' });
    sent.length = 0;
    pass(scheduler);
    expect(sent).to.have.length(200);
    pass(scheduler, 3000);
    expect(sent).to.have.length(5001);
    expect(sent.at(-1)).to.equal('1 100 more lines left out');
    expect(scheduler.nextDueMs(), 'no timer is left').to.equal(null);
  });
});
