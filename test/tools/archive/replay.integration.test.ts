import { tmpdir } from 'node:os';
import { expect } from 'chai';
import type { SessionId } from '../../../src/base/ids.js';
import type { FeedUpdate } from '../../../src/wire/history/batch.js';
import { NO_FORCED } from '../../../src/log/forced-log.js';
import type { StateDatabase } from '../../../src/platform/ports/database.js';
import type { Watchdog } from '../../../src/platform/ports/watchdog.js';
import { EMPTY_SNAPSHOT } from '../../../src/replica/state.js';
import { FailedUpdates } from '../../../src/engine/execution/failed-updates.js';
import { Replay } from '../../../src/server/replica/state/replay.js';
import type { Service } from '../../../src/engine/service/define.js';
import { openImage, openPagedDatabase } from '../../../src/engine/sqlite/pages/paged-database.js';
import { ScratchStore } from '../../../src/engine/sqlite/pages/scratch-store.js';
import { openSqlDatabase } from '../../../src/engine/sqlite/sql-database.js';
import { ZERO_BALLOT } from '../../../src/timestamp/ballot.js';
import { threadWatchdog } from '../../../src/engine/limits/thread-watchdog.js';
import { DISCARD, RETRY } from '../../../src/wire/failed-updates.js';
import { refusalOf } from '../cli/command-line.js';
import { updateAt } from './feed.js';
import { ledgerOf } from './ledger-service.js';

const HOUR_MS = 3_600_000;
const DUE_BYTES = 64 * 1024;

describe('a replay', () => {
  let database: StateDatabase;
  let store: ScratchStore;
  let differences: string[];

  afterEach(() => database.close());

  /** Opens a replay on an empty backup of version 1. */
  async function open(service: Service, watchdog?: Watchdog) {
    const first = await openSqlDatabase();
    ledgerOf(1).createTables(first);
    store = new ScratchStore(first.export(), tmpdir());
    first.close();
    const limits = { dueBytes: DUE_BYTES, mostBytes: 4 * DUE_BYTES };
    const options = { isInterruptible: true };
    database = await openPagedDatabase(store, limits, undefined, options);
    differences = [];
    const forced = { ...NO_FORCED, executed: 0, executedView: ZERO_BALLOT };
    const replay = await Replay.open({
      ...{ service, database, watchdog, state: { ...EMPTY_SNAPSHOT, forced } },
      onDifference: (_, how) => differences.push(how),
    });
    const isForced = ({ body }: FeedUpdate) => service.orderingOf(body.operation) !== 'causal';
    const run = (...updates: FeedUpdate[]) =>
      replay.execute(updates.map((update) => ({ update, isForced: isForced(update) })));
    return { replay, run };
  }

  const write = (timeMs: number, id: string, text = 'text') =>
    updateAt(timeMs, 'write', { tag: '', id, text });
  const ids = () => database.all('SELECT id FROM notes ORDER BY id').map(({ id }) => id);

  it('keeps a failure although the service is fixed, and repeats retries and discards', async () => {
    const { run } = await open(ledgerOf(1, true));
    const failed = (timeMs: number, id: string) =>
      updateAt(timeMs, 'fragile', { id }, { error: 'a bug' });
    await run(failed(1, 'retried'), failed(2, 'discarded'), failed(3, 'open'));
    await run(updateAt(4, RETRY.name, { id: 's1:1' }), updateAt(5, DISCARD.name, { id: 's2:1' }));
    expect(ids()).to.eql(['retried']);
    expect(new FailedUpdates(database).page('').updates.map(({ id }) => id)).to.eql(['s3:1']);
    expect(differences).to.eql([]);
  });

  it("reports other outcomes, and stores the cluster's results", async () => {
    const { replay, run } = await open(ledgerOf(1));
    const error = 'ticket of the service ledger failed and changed nothing: it overran';
    await run(
      updateAt(1, 'fragile', { id: 'a' }),
      updateAt(2, 'ticket', { tag: 'given up' }, { error }),
      updateAt(3, 'ticket', { tag: '' }, { error: 'a ticket needs a tag' }),
      updateAt(4, 'ticket', { tag: 'b' }, { result: 9 }),
    );
    expect(differences).to.have.length(2);
    expect(differences[0]).to.match(/^failed only in the replay: .*a bug/);
    expect(differences[1]).to.equal('gave 1 in the replay, and 9 in the cluster');
    const outcomes = replay.snapshot().state.results.sessions.map(([, , , [kept]]) => kept?.[2]);
    expect(outcomes[0]).to.eql({ kind: 'refused', message: error });
    expect(outcomes[2]).to.eql({ kind: 'value', value: 9 });
  });

  it('reports an update that refused after a write, and succeeds with a fixed service', async () => {
    const { run } = await open(ledgerOf(1, true));
    await run(
      updateAt(1, 'fragile', { id: 'a' }, { error: 'no (its writes before refuse() remain)' }),
    );
    expect(differences).to.eql([
      'succeeded in the replay, and refused after a write in the cluster',
    ]);
  });

  it('migrates the backup, and then runs the updates', async () => {
    const { run } = await open(ledgerOf(2));
    await run(write(1, 'a'), updateAt(2, 'pin', { id: 'a' }));
    expect(database.all('SELECT text, rank FROM notes')).to.eql([{ text: 'pinned', rank: 7 }]);
  });

  it('names an update that the service lacks', async () => {
    const { run } = await open(ledgerOf(1));
    expect(await refusalOf(run(updateAt(2, 'star', { id: 'a' })))).to.match(
      /^update s2:1 \(star\) cannot be replayed: .*--service.*--until 2$/,
    );
  });

  it('stops endless code, and continues after an endless retry', async () => {
    const real = threadWatchdog();
    const { run } = await open(ledgerOf(1), {
      spareBytes: real.spareBytes,
      supervise: (batch) => real.supervise(batch),
      limit: (allowance, work) => real.limit({ ...allowance, ms: 300 }, work),
    });
    const givenUp = updateAt(2, 'spin', {}, { error: 'it exceeded the limit' });
    await run(write(1, 'a'), givenUp, updateAt(3, RETRY.name, { id: 's2:1' }), write(4, 'b'));
    expect(ids()).to.eql(['a', 'b']);
    expect(await refusalOf(run(updateAt(5, 'spin')))).to.match(/s5:1 \(spin\).* ran longer than/);
  });

  it('forgets old sessions under a floor, and keeps tombstones for a late site', async () => {
    const { replay, run } = await open(ledgerOf(1));
    await run(updateAt(2 * HOUR_MS, 'remove', { tag: '', id: 'gone' }));
    await run(write(72 * HOUR_MS, 'new'));
    const { executed, forced, latest } = replay.snapshot().state;
    expect(executed.map(([session]) => session)).to.eql([`s${72 * HOUR_MS}` as SessionId]);
    expect(forced?.floorMs).to.be.within(2 * HOUR_MS + 1, 48 * HOUR_MS);
    expect(latest.physicalMs).to.equal(72 * HOUR_MS);
    await run(write(HOUR_MS, 'gone'));
    expect(ids()).to.eql(['new']);
  });

  it('leaves no deleted value in its snapshot', async () => {
    const { replay, run } = await open(ledgerOf(1));
    await run(write(1, 'a', 'secret'.repeat(5000)));
    await run(updateAt(2, 'remove', { tag: '', id: 'a' }));
    const { image } = replay.snapshot();
    expect(Buffer.from(image.subarray(0, image.length)).includes('secretsecret')).to.equal(false);
  });

  it('moves changed batches out of memory', async () => {
    const { replay, run } = await open(ledgerOf(1));
    const text = 'x'.repeat(10_000);
    for (let batch = 0; batch < 20; batch++)
      await run(...Array.from({ length: 10 }, (_, at) => write(1, `${batch} ${at}`, text)));
    const { image } = replay.snapshot();
    expect(image.length - store.pageCount * 4096).to.be.below(DUE_BYTES);
    const copy = await openImage(image);
    expect(copy.get('SELECT count(*) AS n FROM notes WHERE text = ?', [text])).to.eql({ n: 200 });
    expect(copy.get('PRAGMA integrity_check')).to.eql({ integrity_check: 'ok' });
    copy.close();
  });
});
