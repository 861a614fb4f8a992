import { expect } from 'chai';
import { UNPACED } from '../../../src/platform/runtime/pacing.js';
import { MemorySpool } from '../../../src/base/byte-source.js';
import type { Name } from '../../../src/base/ids.js';
import { LIMITS } from '../../../src/base/limits.js';
import { SnapshotDonor } from '../../../src/server/replica/disk/snapshot-donor.js';
import { SnapshotDownload } from '../../../src/server/replica/lifecycle/snapshot-download.js';
import { VirtualScheduler } from '../../../lab/sim/hosts/virtual-scheduler.js';
import type { BackupPart, SnapshotPart } from '../../../src/wire/messages/membership.js';
import type { Declined } from '../../../src/wire/messages.js';

const NEW = { kind: 'get-snapshot', resume: null } as const;

describe('SnapshotDonor', () => {
  /** A donor whose state is filled with the number of times that it was taken. */
  function open(batchBytes: readonly number[] = []) {
    const scheduler = new VirtualScheduler();
    const sent: { readonly link: number; readonly part: SnapshotPart }[] = [];
    const answers: (BackupPart | Declined)[] = [];
    const rejections: string[] = [];
    const log = { appended: 0, durable: 0, taken: 0, closed: 0, isOutdated: false };
    const donor = new SnapshotDonor({
      scheduler,
      origin: 'rm-1',
      take: () => {
        log.taken++;
        const bytes = new Uint8Array(LIMITS.snapshotPartBytes * 2 + 10).fill(log.taken);
        return {
          bytes,
          items: log.appended,
          isOutdated: () => log.isOutdated,
          close: () => log.closed++,
        };
      },
      durable: () => log.durable,
      onFailure: (error) => expect.fail(String(error)),
      links: {
        flowOf: (link) => ({ ...UNPACED, batchBytes: batchBytes[link] ?? null }),
        reject: (_, error) => rejections.push(error.message),
        send: (link, part) => {
          if (part.kind === 'snapshot-part') sent.push({ link, part });
          else answers.push(part);
        },
      },
    });
    return { donor, scheduler, sent, answers, rejections, log };
  }

  const pass = (scheduler: VirtualScheduler, ms: number): void =>
    scheduler.runUntil(scheduler.monotonicMs() + ms);

  it('gives all of it, piece by piece', () => {
    const { donor, scheduler, sent } = open();
    const download = new SnapshotDownload(() => new MemorySpool());
    for (;;) {
      donor.onRequest(1, download.request);
      pass(scheduler, 10);
      const part = sent.shift()?.part;
      if (part === undefined) throw new Error('no piece came');
      const whole = download.take(part);
      if (whole === null) continue;
      expect(whole).to.have.length(LIMITS.snapshotPartBytes * 2 + 10);
      return;
    }
  });

  it('hashes a snapshot that two links share in pieces of different sizes', () => {
    const { donor, scheduler, sent } = open([100_000, 300_000]);
    const download = new SnapshotDownload(() => new MemorySpool());
    donor.onRequest(0, download.request);
    do {
      donor.onRequest(1, download.request);
      pass(scheduler, 10);
    } while (download.take(sent.at(-1)?.part ?? expect.fail('no piece')) === null);
    expect(sent.map(({ part }) => part.offset)).to.deep.equal([0, 0, 300_000, 600_000, 900_000]);
  });

  it('shows nothing before the log is durable that it reflects', () => {
    const { donor, scheduler, sent, log } = open();
    log.appended = 7;
    donor.onRequest(1, NEW);
    pass(scheduler, 10);
    log.durable = 6;
    donor.serve();
    expect(sent).to.have.length(0);
    log.durable = 7;
    donor.serve();
    expect(sent.map(({ link }) => link)).to.deep.equal([1]);
  });

  it('shares one between those who ask within a second, and makes a new one later', () => {
    const { donor, scheduler, sent, log } = open();
    donor.onRequest(1, NEW);
    pass(scheduler, 800);
    donor.onRequest(2, NEW);
    expect(log.taken).to.equal(1);
    pass(scheduler, 3000);
    donor.onRequest(3, NEW);
    pass(scheduler, 10);
    expect(log.taken).to.equal(2);
    expect(sent.map(({ link }) => link)).to.deep.equal([1, 2, 3]);
    // Whoever is at the older one goes on with it.
    const hash = sent[0]?.part.hash ?? '';
    donor.onRequest(1, { kind: 'get-snapshot', resume: { hash, offset: 100 } });
    pass(scheduler, 1);
    expect(sent.at(-1)?.part).to.include({ hash, offset: 100 });
  });

  it('keeps a shared snapshot for the slower of two downloads', () => {
    const { donor, scheduler, sent, log } = open();
    donor.onRequest(1, NEW);
    donor.onRequest(2, NEW);
    pass(scheduler, 100);
    const resume = { hash: sent[0]?.part.hash ?? '', offset: LIMITS.snapshotPartBytes * 2 };
    donor.onRequest(1, { kind: 'get-snapshot', resume });
    pass(scheduler, 10_000);
    donor.serve();
    expect([sent.length, log.closed]).to.deep.equal([3, 0]);
  });

  it('makes no other while one is made, however long that takes', () => {
    const { donor, scheduler, sent, log } = open();
    donor.onRequest(1, NEW);
    // What it reflects is not durable for long: those who wait lose patience, and ask by other links.
    log.appended = 1;
    for (let link = 2; link <= 6; link++) {
      donor.forget(link - 1);
      pass(scheduler, 9000);
      donor.onRequest(link, NEW);
    }
    expect(log.taken).to.equal(1);
    log.durable = 1;
    donor.serve();
    expect(sent.map(({ link }) => link)).to.deep.equal([6]);
  });

  it('begins anew with whoever asks for one that it has not, or has no longer', () => {
    const { donor, scheduler, sent, log } = open();
    donor.onRequest(1, NEW);
    pass(scheduler, 10);
    const resume = { hash: sent[0]?.part.hash ?? '', offset: 100 };
    donor.onRequest(2, { kind: 'get-snapshot', resume: { ...resume, hash: 'another' } });
    pass(scheduler, 1);
    expect(sent.at(-1)?.part.offset).to.equal(0);
    pass(scheduler, 61_000);
    donor.serve();
    expect(log.closed).to.equal(1);
    donor.onRequest(1, { kind: 'get-snapshot', resume });
    pass(scheduler, 10);
    expect(log.taken).to.equal(2);
    expect(sent.at(-1)?.part.offset).to.equal(0);
  });

  it('gives front ends pieces by request, and one at a time', () => {
    const { donor, scheduler, answers, log } = open();
    const ask = { kind: 'get-backup', name: 'rm-1' as Name, resume: null } as const;
    donor.onRequest(1, { ...ask, requestId: 7 });
    donor.onRequest(1, { ...ask, requestId: 8 });
    pass(scheduler, 10);
    expect(log.taken).to.equal(1);
    expect(answers).to.have.length(2);
    expect(answers[0]).to.include({ kind: 'declined', requestId: 7, code: 'OVERLOADED' });
    expect(answers[1]).to.include({ kind: 'backup-part', requestId: 8, offset: 0 });
  });

  it('gives one piece, the last one asked for, to whoever asks many times at once', () => {
    const { donor, scheduler, sent } = open();
    donor.onRequest(1, NEW);
    pass(scheduler, 10);
    const hash = sent[0]?.part.hash ?? '';
    for (let offset = 1; offset <= 500; offset++) {
      donor.onRequest(1, { kind: 'get-snapshot', resume: { hash, offset } });
    }
    donor.onRequest(2, { kind: 'get-snapshot', resume: { hash, offset: 7 } });
    pass(scheduler, 10);
    const pieces = sent.slice(1).map(({ link, part }) => [link, part.offset]);
    expect(pieces).to.deep.equal([
      [1, 500],
      [2, 7],
    ]);
  });

  it('lets a third download wait instead of displacing one', () => {
    const { donor, scheduler, rejections, log } = open();
    for (const link of [1, 2, 3]) {
      donor.onRequest(link, NEW);
      pass(scheduler, 2000);
    }
    expect([log.closed, ...rejections]).to.deep.equal([
      0,
      'other downloads are in progress; try again',
    ]);
    donor.onRequest(3, NEW);
    expect(log).to.include({ taken: 3, closed: 1 });
  });

  it('ends a download after which the joiner could not catch up', () => {
    const { donor, scheduler, sent, rejections, log } = open();
    donor.onRequest(1, NEW);
    pass(scheduler, 10);
    log.isOutdated = true;
    donor.onRequest(1, { ...NEW, resume: { hash: sent[0]?.part.hash ?? '', offset: 100 } });
    expect(rejections.join()).to.contain('the log overflowed');
  });

  it('takes a new snapshot for a backup that follows another at once', () => {
    const { donor, scheduler, log } = open();
    for (const requestId of [1, 2]) {
      donor.onRequest(1, { kind: 'get-backup', requestId, name: 'rm-1' as Name, resume: null });
      pass(scheduler, 10);
    }
    expect(log.taken).to.equal(2);
  });

  it("never gives a joiner a backup's snapshot, which lacks the absences", () => {
    const { donor, log } = open();
    donor.onRequest(1, { kind: 'get-backup', requestId: 1, name: 'rm-1' as Name, resume: null });
    donor.onRequest(2, NEW);
    expect(log.taken).to.equal(2);
  });

  it('sends nothing to whoever has gone away', () => {
    const { donor, scheduler, sent } = open();
    donor.onRequest(1, NEW);
    donor.forget(1);
    pass(scheduler, 10);
    expect(sent).to.have.length(0);
  });
});
