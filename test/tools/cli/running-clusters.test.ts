/** The notes by which commands find the clusters that run here. */

import { mkdtempSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { ClusterNote, runningClusters } from '../../../src/tools/cli/running-clusters.js';

const CLUSTER = { service: 'kv', data: null, frontends: ['ws://127.0.0.1:7100'] };

describe('notes of the clusters that run here', () => {
  let folder: string;
  const fileName = () => readdirSync(folder)[0] ?? '';

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'hearsay-running-'));
  });

  afterEach(() => rmSync(folder, { recursive: true, force: true }));

  it('are there from the first word to the last', async () => {
    const note = new ClusterNote(folder);
    expect(runningClusters(folder)).to.deep.equal([]);
    await note.write({ ...CLUSTER, frontends: [] });
    await note.write(CLUSTER);
    expect(runningClusters(folder)).to.deep.equal([CLUSTER]);
    note.remove();
    expect(runningClusters(folder)).to.deep.equal([]);
    expect(readdirSync(folder)).to.deep.equal([]);
  });

  it('of a launcher that was killed are deleted, those of other machines are left alone', async () => {
    await new ClusterNote(folder).write(CLUSTER);
    // No system has a process of this number.
    const gone = fileName().replace(`${process.pid}`, '999999999');
    renameSync(join(folder, fileName()), join(folder, gone));
    const elsewhere = 'another-machine.1.json';
    writeFileSync(join(folder, elsewhere), JSON.stringify(CLUSTER));
    expect(runningClusters(folder)).to.deep.equal([]);
    expect(readdirSync(folder)).to.deep.equal([elsewhere]);
  });

  it('that are no such notes are passed by', async () => {
    const note = new ClusterNote(folder);
    await note.write(CLUSTER);
    for (const text of ['', '{}', 'null', '{"service":"kv","data":null,"frontends":[7]}']) {
      writeFileSync(join(folder, fileName()), text);
      expect(runningClusters(folder), text).to.deep.equal([]);
    }
  });

  it('need no folder: without one nobody is found and nothing fails', async () => {
    expect(await new ClusterNote(null).write(CLUSTER)).to.equal(false);
    expect(await new ClusterNote(join(folder, 'a\0b')).write(CLUSTER)).to.equal(false);
    expect(runningClusters(join(folder, 'none'))).to.deep.equal([]);
  });
});
