/** Deletes rows under load, restores the archive to the second before, and compares the result with a model. */

import { cpSync, mkdtempSync, readFileSync, rmSync, truncateSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect } from 'chai';
import { SeededRandom } from '../../../src/base/random.js';
import { type Client, type Cluster, connect, startCluster } from '../../../src/index.js';
import { readIndex } from '../../../src/tools/archive/archive-folder.js';
import { openImage } from '../../../src/engine/sqlite/pages/paged-database.js';
import { refusalOf, runLine } from '../cli/command-line.js';
import { hearsay, HearsayProcess, until } from '../cli/hearsay-process.js';
import { ledger } from './ledger-service.js';

const SERVICE = fileURLToPath(new URL('ledger-service.js', import.meta.url));
const SESSIONS = 4;
/** A write time may lead or trail the test's clock by this much. */
const CLOCK_MS = 50;

type Prepared = Awaited<ReturnType<Client['prepare']>>;

interface Call {
  readonly operation: string;
  readonly args: { readonly tag: string; readonly id?: string; readonly text?: string };
  /** The tags of the session's previous update, and of a ticket that the session has read. */
  readonly dependencies: readonly string[];
  readonly prepared: Prepared;
  readonly beganMs: number;
  readonly endedMs: number;
  readonly result: unknown;
}

/** Only its owner writes a note, and likes commute, so the order of completion is a valid order. */
function modelOf(calls: readonly Call[]): unknown {
  const notes = new Map<string, { id: string; text: string; likes: number }>();
  const tickets: { number: number; tag: string }[] = [];
  for (const { operation, args, result } of calls) {
    const { tag, id = '', text = '' } = args;
    const note = notes.get(id);
    if (operation === 'write') notes.set(id, { id, text, likes: note?.likes ?? 0 });
    else if (operation === 'remove') notes.delete(id);
    else if (operation === 'ticket') tickets.push({ number: Number(result), tag });
    else if (note !== undefined) note.likes++;
  }
  return {
    notes: [...notes.values()].sort((one, other) => (one.id < other.id ? -1 : 1)),
    tickets: tickets.sort((one, other) => one.number - other.number),
  };
}

describe('restore --until', () => {
  const calls: Call[] = [];
  const closing: (Client | Cluster)[] = [];
  let folder: string;
  let archive: string;
  let untilMs: number;
  let kept: Call[];
  let report: string;
  const inFolder = (name: string): string => join(folder, name);

  async function start(name: string, replicas: number): Promise<Cluster> {
    const options = { service: ledger, dataDir: inFolder(name), keepHistoryMs: 3_600_000 };
    const cluster = await startCluster({ ...options, replicas, frontends: 2 });
    closing.unshift(cluster);
    return cluster;
  }

  async function sessionAt({ frontends }: Cluster) {
    const client: Client = await connect(frontends);
    closing.unshift(client);
    let previous: string[] = [];
    const call = async (operation: string, more: object, seen: string[] = []): Promise<void> => {
      const args = { tag: `tag ${++tags}`, ...more };
      const beganMs = Date.now();
      const prepared = await client.prepare(operation, args);
      const { result } = await client.send(prepared);
      const dependencies = [...previous, ...seen];
      calls.push({ operation, args, dependencies, prepared, beganMs, endedMs: Date.now(), result });
      previous = [args.tag];
    };
    return { client, call };
  }
  let tags = 0;

  async function load(cluster: Cluster, owner: number, isOver: () => boolean): Promise<void> {
    const random = new SeededRandom(owner);
    const { client, call } = await sessionAt(cluster);
    while (!isOver()) {
      const id = `${owner} ${random.below(8)}`;
      const kind = random.below(5);
      if (kind === 0) await call('ticket', {});
      else if (kind === 1) await call('like', { id: 'shared' });
      else if (kind === 2) await call('remove', { id });
      else {
        const text = String((await client.query('lastTicket')).value);
        await call('write', { id, text }, text === '' ? [] : [text]);
      }
    }
  }

  before(async () => {
    folder = mkdtempSync(join(tmpdir(), 'hearsay-until-'));
    archive = inFolder('archive');
    const cluster = await start('old', 3);
    const operator = await sessionAt(cluster);
    const precious = ['precious 1', 'precious 2', 'precious 3'];
    for (const id of ['shared', ...precious]) await operator.call('write', { id, text: id });
    let isOver = false;
    const loads = Array.from({ length: SESSIONS }, (_, at) => load(cluster, at + 1, () => isOver));
    const words = ['archive', archive, '--frontend', cluster.frontends.join(',')];
    const first = new HearsayProcess(...words);
    await first.untilSaid(/begins at/);
    await until('archived updates', () => readIndex(archive).segments[0] ?? null);
    first.kill('SIGKILL');
    await first.ended;
    const second = new HearsayProcess(...words);
    await second.untilSaid(/continues at/);
    expect(await hearsay(...words))
      .to.have.property('stderr')
      .that.includes('is in use');
    untilMs = Date.now();
    await until('the next second', () => Date.now() >= untilMs + 1000 || null);
    for (const id of precious) await operator.call('remove', { id });
    isOver = true;
    await Promise.all(loads);
    await cluster.kill('fe-1');
    await operator.call('ticket', {});
    const endMs = Date.now();
    await until('a complete archive', () => readIndex(archive).completeMs > endMs || null);

    const restored = await hearsay(
      ...['restore', archive, '--until', new Date(untilMs).toISOString(), '--service', SERVICE],
      ...['--data', inFolder('new'), '--left-out', inFolder('left-out')],
    );
    expect(restored).to.include({ status: 0 });
    report = restored.stdout;
    second.kill('SIGTERM');
    expect(await second.ended).to.include({ status: 0 });
    const lines = readFileSync(inFolder('left-out'), 'utf8').trimEnd().split('\n');
    const leftOut = new Set(lines.map((line) => (JSON.parse(line) as Call).args.tag));
    expect(leftOut.size, 'no update is listed twice').to.equal(lines.length);
    kept = calls.filter(({ args }) => !leftOut.has(args.tag));
    for (const each of closing.splice(0)) await each.close();
  });

  after(async () => {
    await HearsayProcess.endAll();
    for (const each of closing) await each.close();
    rmSync(folder, { recursive: true, force: true });
  });

  it('cuts at the time, keeps all dependencies, and reports the rest', () => {
    const tagsKept = new Set(kept.map(({ args }) => args.tag));
    // Only an update that was open at the time can hold back earlier updates.
    const open = calls.filter(({ endedMs }) => endedMs >= untilMs - CLOCK_MS);
    const safeMs = Math.min(...open.map(({ beganMs }) => beganMs)) - CLOCK_MS;
    for (const { args, beganMs, endedMs, dependencies } of calls) {
      if (endedMs < safeMs) expect(tagsKept).to.include(args.tag);
      if (beganMs > untilMs + CLOCK_MS) expect(tagsKept).not.to.include(args.tag);
      if (tagsKept.has(args.tag))
        expect(dependencies.filter((tag) => !tagsKept.has(tag))).to.eql([]);
    }
    expect(report).to.include(`\n  left out ${calls.length - kept.length} updates`);
  });

  it('starts a cluster that equals the model, and executes each retry once', async () => {
    const { client } = await sessionAt(await start('new', 2));
    expect((await client.query('all')).value).to.eql(modelOf(kept));
    const last = (operation: string, among: Call[]) =>
      among.findLast((call) => call.operation === operation) as Call;
    for (const operation of ['like', 'ticket']) {
      const { prepared, result } = last(operation, kept);
      expect((await client.send(prepared)).result).to.eql(result);
    }
    expect((await client.query('all')).value).to.eql(modelOf(kept));
    const lost = last('like', calls);
    for (const _ of [1, 2]) await client.send(lost.prepared);
    expect((await client.query('all')).value).to.eql(modelOf([...kept, lost]));
  });

  it('exports that state, and without a time the last state', async () => {
    for (const [name, expected] of [
      ['before', kept],
      ['last', calls],
    ] as const) {
      const time = name === 'before' ? ['--until', String(untilMs)] : [];
      await runLine(['export', inFolder(name), '--backup', archive, '--service', SERVICE, ...time]);
      const database = await openImage(readFileSync(inFolder(name)));
      expect(ledger.query(database, 'all', {}, ''), name).to.eql(modelOf(expected));
      database.close();
    }
  });

  it('refuses a time outside the archive, a missing service, a plain backup and damage', async () => {
    const refusal = (source: string, timeMs: number, ...more: string[]) =>
      refusalOf(
        runLine(['restore', source, '--data', inFolder('no'), '--until', `${timeMs}`, ...more]),
      );
    expect(await refusal(archive, untilMs - 3_600_000)).to.include('begins at');
    expect(await refusal(archive, untilMs + 3_600_000)).to.include('ends at');
    expect(await refusal(archive, untilMs)).to.include('give --service FILE');
    expect(await refusal(join(archive, 'base.hearsay'), untilMs)).to.include('needs an archive');
    const copy = inFolder('copy');
    cpSync(archive, copy, { recursive: true });
    expect(await runLine(['verify', copy])).to.equal(0);
    truncateSync(join(copy, 'changes-000001'), 100);
    expect(await refusal(copy, untilMs, '--service', SERVICE)).to.include(
      'changes-000001 is cut off',
    );
    expect(await refusalOf(runLine(['verify', copy]))).to.include('changes-000001 is cut off');
  });
});
