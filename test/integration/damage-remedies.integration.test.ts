/** Each exit for a damaged data directory names a remedy, and that remedy works with the shipped command. */

import { spawnSync } from 'node:child_process';
import {
  cpSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect } from 'chai';
import { Product } from '../../lab/crash/product.js';
import { KV } from '../../lab/crash/services.js';
import { Stage, Stopped, SUBJECT } from '../../lab/crash/stage.js';
import { reservePorts } from '../../lab/processes/ports.js';
import {
  REJOIN_CLUSTER,
  REPLACE_REPLICA,
  RESTORE_BACKUP,
} from '../../src/base/text/damage-remedies.js';
import { openLevelJournal } from '../../src/platform/journal/level-journal.js';
import { decodeGroup, encodeGroup } from '../../src/wire/journal-group.js';

const CHECKOUT = fileURLToPath(new URL('../../..', import.meta.url));

/** Acts as a disk that damages each database that replaces the log's. */
const SPOILS_EACH_REPAIR = `
  const { promises, writeFileSync } = require('node:fs');
  const { rename } = promises;
  promises.rename = async (from, to) => {
    await rename(from, to);
    if (to.endsWith('groups')) writeFileSync(to + '/CURRENT', 'spoiled');
  };
  require('node:module').syncBuiltinESMExports();`;

describe('a replica that exits because of damage', () => {
  const scratch = mkdtempSync(join(tmpdir(), 'hearsay-remedies-'));
  const [root, pristine, backup] = ['data', 'pristine', 'backup'].map((name) =>
    join(scratch, name),
  ) as [string, string, string];
  const directory = join(root, SUBJECT, SUBJECT);
  let product: Product;
  let ports: number[];
  let stage: Stage;
  let sold: string[];

  function newStage(): void {
    stage = new Stage({ product, root, ports, recording: null, failure: null, idPrefix: 'sale' });
  }

  const start = (...flags: string[]): void =>
    stage.serve(SUBJECT, KV, ['--listen', stage.address(SUBJECT), '--state', 'disk', ...flags]);
  const FOUNDS = ['--init', '--cluster-id', 'remedies00000001'];
  const startPeer = (): void =>
    stage.serve('first', KV, [...FOUNDS, '--listen', stage.address('first')]);
  const joins = (): string[] => ['--join', stage.address('first')];

  async function expectServing(): Promise<void> {
    await stage.says(SUBJECT, `${SUBJECT}: is ready`);
    await stage.until('all sales', async () => {
      const found = (await stage.sales(SUBJECT, 'fresh'))?.map(({ id }) => id) ?? [];
      return sold.every((id) => found.includes(id));
    });
  }

  async function expectExit(remedy: string, ...flags: string[]): Promise<void> {
    start(...flags);
    const end = await stage.until('the exit', () => false).catch((error: unknown) => error);
    expect(end, stage.output)
      .to.be.instanceOf(Stopped)
      .and.include({ message: `${SUBJECT} has ended with 4` });
    expect(stage.output).to.include(remedy);
    newStage();
  }

  async function keepPristine(): Promise<void> {
    sold = stage.acknowledged;
    await stage.stop('SIGKILL');
    cpSync(root, pristine, { recursive: true });
  }

  function flip(path: string, text?: string): void {
    const bytes = readFileSync(join(directory, path));
    const at = text === undefined ? bytes.length >> 1 : bytes.lastIndexOf(text);
    bytes.writeUInt8(bytes.readUInt8(at) ^ 1, at);
    writeFileSync(join(directory, path), bytes);
  }

  const remove = (...paths: string[]): void => {
    for (const path of paths) rmSync(join(directory, path), { recursive: true });
  };

  const inFolder = (folder: string, ending: string): string[] =>
    readdirSync(join(directory, folder)).flatMap((name) =>
      name.endsWith(ending) ? [join(folder, name)] : [],
    );

  const identities = ['hearsay.json', 'journal/identity.json'];
  /** The replica cannot read its journal. */
  const UNOPENABLE: Record<string, () => void> = {
    'a missing log': () => remove('journal/groups'),
    'a missing identity': () => remove(...identities),
    'a damaged identity': () => identities.forEach((path) => flip(path)),
  };
  const REJOINABLE: Record<string, () => void | Promise<void>> = {
    'a damaged checkpoint': () => flip('state/checkpoint'),
    'a damaged page': () => flip('state/pages', 'SQLite format'),
    'damaged snapshots': () => {
      remove('state', 'journal/metadata/state-kept-in');
      for (const path of inFolder('journal/snapshots', '.snapshot')) flip(path);
    },
    'damaged metadata': () => flip('journal/metadata/boot'),
    'a contradiction in the log': logLastRecordAgain,
  };

  /** Appends an intact group that no replica would write. */
  async function logLastRecordAgain(): Promise<void> {
    const journal = await openLevelJournal({ folder: join(directory, 'journal'), create: false });
    const groups = [];
    for await (const { bytes } of journal.groups()) groups.push(decodeGroup(bytes));
    const { place, records, transitions } = groups.at(-1) ?? expect.fail('no group');
    const end = {
      records: (place?.records ?? 0) + records.length,
      transitions: (place?.transitions ?? 0) + transitions.length,
    };
    const last = groups.flatMap((group) => group.records).slice(-1);
    await journal.append(encodeGroup({ records: last, transitions: [], place: end }));
    await journal.close();
  }

  before(async () => {
    product = new Product(CHECKOUT, scratch, null);
    ports = await reservePorts(6);
  });
  afterEach(() => stage.stop('SIGKILL'));
  after(() => rmSync(scratch, { recursive: true }));

  function restoresPristineFiles(): void {
    beforeEach(() => {
      rmSync(root, { recursive: true, force: true });
      cpSync(pristine, root, { recursive: true });
      newStage();
    });
    after(() => {
      for (const path of [root, pristine]) rmSync(path, { recursive: true });
    });
  }

  describe('as the only member', () => {
    before(async () => {
      newStage();
      start(...FOUNDS);
      await stage.says(SUBJECT, `${SUBJECT}: is ready`);
      await stage.sell(SUBJECT, 3);
      await stage.command(SUBJECT, 'backup', backup);
      await keepPristine();
    });
    restoresPristineFiles();

    for (const [name, damage] of Object.entries({ ...UNOPENABLE, ...REJOINABLE })) {
      it(`names the restore after ${name}`, async () => {
        await damage();
        await expectExit(RESTORE_BACKUP, ...FOUNDS);
      });
    }

    it('exits at every start after the loss of an update, and serves after the restore', async () => {
      flip(String(inFolder('journal/groups', '.log')[0]), 'sale-2');
      for (let starts = 0; starts < 3; starts++) await expectExit(RESTORE_BACKUP, ...FOUNDS);
      renameSync(join(root, SUBJECT), join(root, 'moved'));
      const words = [product.command, 'restore', backup, '--data', join(root, SUBJECT)];
      expect(spawnSync(process.execPath, words).status).to.equal(0);
      start('--init');
      await expectServing();
    });

    it('serves on another disk, if its own disk spoils the repair', async () => {
      flip('journal/groups/CURRENT');
      const spoiler = join(scratch, 'spoiler.cjs');
      writeFileSync(spoiler, SPOILS_EACH_REPAIR);
      const { NODE_OPTIONS = '' } = process.env;
      process.env['NODE_OPTIONS'] = `${NODE_OPTIONS} --require ${JSON.stringify(spoiler)}`;
      await expectExit('copy the data directory to another disk', ...FOUNDS).finally(() => {
        process.env['NODE_OPTIONS'] = NODE_OPTIONS;
      });
      const worn = join(root, 'worn');
      renameSync(join(root, SUBJECT), worn);
      cpSync(worn, join(root, SUBJECT), { recursive: true });
      start(...FOUNDS);
      await expectServing();
    });

    it('serves after the deletion of damaged metadata', async () => {
      const paths = inFolder('journal/metadata', '');
      for (const path of paths) flip(path);
      await expectExit('delete that file', ...FOUNDS);
      remove(...paths);
      start(...FOUNDS);
      await expectServing();
      await stage.sell(SUBJECT, 1, 'forced');
    });
  });

  describe('as one of three members', () => {
    const startPeers = (): void => {
      startPeer();
      stage.serve('second', KV, ['--listen', stage.address('second'), ...joins()]);
    };

    before(async () => {
      newStage();
      startPeers();
      start(...joins());
      for (const name of [SUBJECT, 'second'] as const) await stage.says(name, `${name}: is ready`);
      await stage.sell(SUBJECT, 3);
      await keepPristine();
    });
    restoresPristineFiles();

    for (const [name, damage] of Object.entries(REJOINABLE)) {
      it(`rejoins beside another member after ${name}`, async () => {
        await damage();
        await expectExit(REJOIN_CLUSTER, ...joins());
        startPeers();
        await stage.says('first', 'first-fe: is ready');
        start(...joins());
        await expectServing();
      });
    }

    it('is replaced if its state is that of another identity', async () => {
      const moved = `${directory}-moved`;
      const replace = async (): Promise<void> => {
        rmSync(moved, { recursive: true, force: true });
        renameSync(directory, moved);
        startPeers();
        start('--replace', ...joins());
        await expectServing();
      };
      await replace();
      await stage.stop('SIGKILL');
      newStage();
      remove('state');
      cpSync(join(moved, 'state'), join(directory, 'state'), { recursive: true });
      await expectExit(REPLACE_REPLICA, ...joins());
      await replace();
    });

    it('is replaced after the loss of its log', async () => {
      remove('journal/groups');
      await expectExit(REPLACE_REPLICA, ...joins());
      renameSync(directory, `${directory}-moved`);
      startPeers();
      start('--replace', ...joins());
      await expectServing();
    });
  });
});
