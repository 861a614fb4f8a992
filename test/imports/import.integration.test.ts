/** `hearsay import` into a running cluster (rule N21). */

import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { gzipSync } from 'node:zlib';
import { expect } from 'chai';
import { HearsayError } from '../../src/base/errors.js';
import { runningCluster } from '../../src/imports/rows/destination.js';
import { importRows } from '../../src/imports/rows/import-rows.js';
import { IMPORT } from '../../src/base/import-update.js';
import { LIMITS } from '../../src/base/limits.js';
import { runSql } from '../../src/client/admin/sql.js';
import { connectForCommand } from '../../src/client/connect.js';
import { openScratchDatabase, openSqlDatabase } from '../../src/engine/sqlite/index.js';
import {
  type Client,
  type Cluster,
  type ClusterOptions,
  connect,
  startCluster,
} from '../../src/index.js';
import { createToken } from '../../src/platform/access/create-token.js';
import { drawSecret } from '../../src/platform/access/shared-keys.js';
import { type ClientRequest, RequestCheck } from '../../src/server/frontend/admission.js';
import { ALL_ROWS } from '../../src/server/shared/selected-rows.js';
import { runCommand } from '../tools/cli/run-command.js';
import { firm } from './firm-service.js';

const SERVICE = fileURLToPath(new URL('./firm-service.js', import.meta.url));

const lines = (count: number, lineOf: (at: number) => string): string =>
  Array.from({ length: count }, (_, at) => `${lineOf(at + 1)}\n`).join('');

const failureOf = (work: Promise<unknown>): Promise<string> =>
  work.then(
    () => 'no error',
    ({ code, message }: { code: string; message: string }) => `${code} ${message}`,
  );

describe('hearsay import into a running cluster', () => {
  let folder: string;
  let cluster: Cluster;
  let admin: Client;

  async function start(options: Partial<ClusterOptions> = {}, token = '') {
    cluster = await startCluster({ service: firm, replicas: 1, ...options });
    admin = await connect(cluster.frontends, token === '' ? { user: 'admin' } : { token });
  }

  function write(name: string, content: string | Uint8Array): string {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), content);
    return name;
  }

  async function writeSqlite(name: string, sql: string): Promise<string> {
    const db = await openSqlDatabase();
    db.exec(`PRAGMA page_size = 1024; VACUUM; ${sql}`);
    write(name, db.export());
    db.close();
    return name;
  }

  /** Returns the output without the folder's path and the progress. */
  async function run(name: string, ...words: string[]) {
    const place = ['--service', SERVICE, '--frontend', cluster.frontends.join()];
    const ended = await runCommand('import', join(folder, name), ...place, ...words);
    const said = ended.stderr.replaceAll(join(folder, '/'), '').split('\n');
    return { ...ended, said: said.filter((line) => line !== '' && !/ \d+ %$/.test(line)) };
  }

  async function imported(name: string, ...words: string[]) {
    const ended = await run(name, ...words);
    expect(ended.status, ended.stderr).to.equal(0);
    return ended;
  }

  async function edit(operation: string, args: Parameters<Client['update']>[1]): Promise<void> {
    const editor = await connect(cluster.frontends, { user: 'editor' });
    await editor.update(operation, args);
    await editor.close();
  }

  const rowsOf = async (sql: string) => (await runSql(admin, sql)).rows;

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'hearsay-import-'));
  });

  afterEach(async () => {
    await admin.close();
    await cluster.close();
    rmSync(folder, { recursive: true });
  });

  it('adds the missing rows of a folder, and keeps existing rows and their edits', async () => {
    await start();
    write('old/People.csv', 'ID,E-Mail,visits,fax\n1,ann@a.org,3,x\n2,bob@a.org,,y\n');
    write(
      'old/notes.jsonl.gz',
      gzipSync('{"id":1,"text":"a"}\n\n{"ID":2,"text":12345678901234567891}'),
    );
    write('old/orders.csv', 'id\n1\n');
    write('old/readme.txt', '');
    expect((await run('old')).said).to.contain(
      `old/People.csv, line 2: the column "fax" has a value, but fills no field: to keep it, pass --map 'fax=NAME' with one of boss; to leave it out, pass --ignore fax`,
    );
    expect((await imported('old', '--dry-run', '--ignore', 'fax')).stdout).to.contain(
      'people: would add 2 rows',
    );
    expect(await rowsOf('SELECT * FROM people')).to.deep.equal([]);

    const first = await imported('old', '--ignore', 'people.fax');
    expect(first.said).to.deep.equal([
      'unused, because the service declares no such table: orders',
      'unused, because of the format: readme.txt',
      'old/People.csv lacks boss, so each new row gets the default',
    ]);
    expect(first.stderr).to.contain('checking old: 100 %').and.to.contain('importing old: 100 %');
    expect(await rowsOf('SELECT * FROM notes')).to.deep.equal([
      [1, 'a'],
      [2, '12345678901234567891'],
    ]);

    // The file's first row now has another row's address, but is not written.
    const editor = await connect(cluster.frontends, { user: 'editor' });
    await editor.update('setEmail', { id: 1, email: 'new@a.org' });
    await editor.update('setEmail', { id: 2, email: 'ann@a.org' });
    await editor.close();
    write('old/People.csv', 'id,email,visits\n1,ann@a.org,3\n2,bob@a.org,\n3,cy@a.org,-4\n');
    expect((await imported('old')).stdout).to.equal(
      'people: added 1 row, skipped 2 existing rows\nnotes: added 0 rows, skipped 2 existing rows\n',
    );
    expect(await rowsOf('SELECT id, email, visits FROM people ORDER BY id')).to.deep.equal([
      [1, 'new@a.org', 3],
      [2, 'ann@a.org', 0],
      [3, 'cy@a.org', -4],
    ]);
  });

  it('names each fault with its place, and writes nothing', async () => {
    await start();
    await imported(write('people.csv', 'id,email\n1,ann@a.org\n'));
    write(
      'bad/people.csv',
      'id,email,boss\n3,cy@a.org,1\n3,di@a.org,\n4,ann@a.org,\n5,ed@a.org,9\n6,cy@a.org,\n7,no,\n8,f@a.org,7\nx,g@a.org,\n',
    );
    write(
      'bad/items.jsonl',
      `{"shop":"a"}\n[1]\n{"shop":"a","id":1,"tags":[12345678901234567891]}\n{"shop":"a","id":2,"name":"\\ud800"}\n` +
        `{"shop":"a","id":3,"name":"${'x'.repeat(LIMITS.argumentBytes)}"}\n`,
    );
    write('bad/notes.csv', 'id,text\n1,right\n2,too,wide\n');
    write('bad/photos.csv', 'id,photo\n1,\n2,"{""hash"":""00""}"\n');
    write('bad/stores.csv', 'id,boss\n1,1\n');
    const { status, said } = await run('bad');
    expect(status).to.equal(2);
    const expected = [
      /^bad\/items.jsonl, line 1: id is missing/,
      /^bad\/items.jsonl, line 2: must be an object/,
      /^bad\/items.jsonl, line 3: tags has 12345678901234567891, which a number would round/,
      /^bad\/items.jsonl, line 4: name .* half a character/,
      /^bad\/items.jsonl, line 5: the row has .* fits into no update/,
      /^bad\/notes.csv, line 3: has 3 fields where the header has 2/,
      /^bad\/people.csv, line 3: line 2 has the same key: id 3$/,
      /^bad\/people.csv, line 7: email cannot be "no"/,
      /^bad\/people.csv, line 9: id must be a number, not "x"/,
      /^bad\/photos.csv, line 3: photo is a file: name the folder of/,
      /^bad\/stores.csv has no column for manager of stores: .* --map stores.NAME=manager$/,
      /^bad\/people.csv, line 6: email must be unique, but line 2 also has email "cy@a.org"$/,
      /^bad\/people.csv, line 4: email must be unique, but another row in the cluster has/,
      /^bad\/people.csv, line 5: boss 9 refers to no row of people/,
      /^error INVALID: the import has 14 faults, so nothing was written$/,
    ];
    const faults = said.filter((line) => !/gets the default/.test(line));
    for (const [at, form] of expected.entries()) expect(faults[at]).to.match(form);
    expect(await rowsOf('SELECT id FROM people UNION ALL SELECT id FROM notes')).to.deep.equal([
      [1],
    ]);

    const many = await run(write('notes.csv', `id,text\n${lines(30, () => '1,a')}`));
    expect(many.said.slice(LIMITS.importFaults, -1)).to.deep.equal(['and 9 further faults']);
  });

  it('reads the notations of CSV files, and reports what it assumes or a schema converts', async () => {
    await start();
    const header = 'shop;id;name;price;is sold;day;code\n';
    write(
      'items.csv',
      `Stock\n${header}a;1; plain ;1.234;ja;03/04/2024;ab\na;2;" kept ";;0;;\n;;;;;;\n`,
    );
    const { said } = await run('items.csv');
    expect(said.join('\n'))
      .to.contain(
        'line 3: price is "1.234", which may be 1.234 or 1234: pass --decimal . or --decimal ,\n',
      )
      .and.to.contain('pass --dates day-first or --dates month-first\n');
    const right = await imported('items.csv', '--decimal', ',', '--dates', 'day-first');
    expect(right.said).to.contain('items.csv, line 3: code is "ab", which its schema makes "AB"');
    // This program quotes all cells, so empty quotes are no text.
    await imported(write('items.tsv', '"shop"\t"id"\t"name"\n"a"\t"3"\t""\n'));
    expect(await rowsOf('SELECT name, price, isSold, day FROM items ORDER BY id')).to.deep.equal([
      [' plain ', 1234, 1, '2024-04-03'],
      [' kept ', null, 0, null],
      [null, null, 0, null],
    ]);
  });

  it('changes no value without a word', async () => {
    await start();
    write('bad/marks.jsonl', '{"name":"a"}');
    write('bad/marks.csv', 'name,word,numbers\nb,x,[12345678901234567891]\n');
    expect((await run('bad')).said.slice(-3, -1)).to.deep.equal([
      'bad/marks.csv, line 2: numbers has 12345678901234567891, which a number would round: store it as text',
      'bad/marks.jsonl, line 1: word is missing, and has no default',
    ]);
    const rows = 'a,,In Stock,"{""width"":1,""depth"":2}"\nb,CitÃ©,lost,\n';
    const { said } = await imported(write('marks.csv', `name,word,state,size\n${rows}`));
    expect(said.join('\n'))
      .to.contain('size is {"width":1,"depth":2}, which its schema makes {"width":1}')
      .and.to.contain('line 3: state is "lost", which its schema makes "gone"');
    expect(await rowsOf("SELECT word, state FROM marks WHERE name = 'a'")).to.deep.equal([
      ['', 'in-stock'],
    ]);
  });

  it('gets the same rows from the ordinary variants of a CSV file', async () => {
    await start();
    const variants: ((id: number) => string | Uint8Array)[] = [
      (id) => `id,shop,name,price\n${id},a,"Möller, A.",1234.5\n`,
      (id) => `\ufeffID;Shop;Name;Price\r\n${id};a;Möller, A.;1.234,50\r\n\r\n`,
      (id) => `sep=|\rid|shop|name|price\r${id}|a|Möller, A.|1234,5`,
      (id) => `"","id","shop","name","price"\n"1","${id}","a","Möller, A.","1,234.5"\n`,
      (id) => `id, shop, name, price\n${id}, a, "Möller, A.", 1.2345e3\n`,
      (id) =>
        Buffer.from(`\ufeffid\tshop\tname\tprice\r\n${id}\ta\tMöller, A.\t1234.5\r\n`, 'utf16le'),
      (id) => Buffer.from(`id;shop;name;price\n${id}.0;"=""a""";Möller, A.;1 234,5\n`),
    ];
    for (const [id, variant] of variants.entries()) await imported(write('items.csv', variant(id)));
    expect(await rowsOf('SELECT id, shop, name, price FROM items')).to.deep.equal(
      variants.map((_, id) => [id, 'a', 'Möller, A.', 1234.5]),
    );
  });

  it("takes SQLite's values exactly, under other names and with a key from rowid", async () => {
    await start();
    const file = await writeSqlite(
      'old.db',
      `CREATE TABLE article (shop, no, id, name, price, is_sold, day, picture, PRIMARY KEY (shop, no)) WITHOUT ROWID;
       INSERT INTO article VALUES ('a', 1, 9, ' é ', 0.1 + 0.2, 1, '2024-01-02', x'00ff'), (7, 2, 9, 9007199254740993, 3, 0, NULL, NULL);
       CREATE TABLE Notes (text); INSERT INTO notes (rowid, text) VALUES (5, ''), (8, 'b');
       CREATE TABLE people (id, email); CREATE VIEW staff AS SELECT 1;`,
    );
    const wrong = await run(
      file,
      '--map',
      'article=items,article.no=id,rowid=id,nmae=name',
      '--ignore',
      '*',
    );
    expect(wrong.said).to.contain(
      '--map nmae=name matches no table and no column: check both names',
    );
    const { stdout } = await imported(
      file,
      '--map',
      'article=items,article.no=id,rowid=id',
      '--ignore',
      'article.id',
    );
    expect(stdout.match(/^\w+: added \d/gm)).to.deep.equal([
      'notes: added 2',
      'items: added 2',
      'people: added 0',
    ]);
    expect(
      await rowsOf('SELECT shop, id, name, price, isSold, day, picture FROM items'),
    ).to.deep.equal([
      ['7', 2, '9007199254740993', 3, 0, null, null],
      ['a', 1, ' é ', 0.1 + 0.2, 1, '2024-01-02', 'AP8='],
    ]);
    expect(await rowsOf('SELECT * FROM notes')).to.deep.equal([
      [5, ''],
      [8, 'b'],
    ]);

    await writeSqlite(
      'blob.db',
      "CREATE TABLE notes (id, text); INSERT INTO notes VALUES (1, x'00')",
    );
    expect((await run('blob.db')).said[0]).to.equal(
      'blob.db, table notes, row 1: text is a BLOB: declare it as z.base64() or z.hex()',
    );
    write('blob.db-wal', 'changes');
    expect((await run('blob.db')).said[0]).to.contain('is incomplete without');
  });

  it('sends parents first, keeps a cycle in one update, and refuses a cycle that fits into none', async () => {
    await start();
    const count = 2 * LIMITS.importRows + 1;
    write(
      'all/people.csv',
      `id,email,boss\n${lines(count, (id) => `${id},${id}@a.org,${Math.min(id + 1, count)}`)}`,
    );
    write('all/staff.csv', `id,store\n${lines(count, (id) => `${id},${1 + (id % 400)}`)}`);
    write('all/stores.csv', `id,manager\n${lines(400, (id) => `${id},${399 + id}`)}`);
    await imported('all');
    const counts = ['people', 'staff', 'stores'].map((table) => `(SELECT count(*) FROM ${table})`);
    expect(await rowsOf(`SELECT ${counts.join()}`)).to.deep.equal([[count, count, 400]]);

    const ring = lines(3000, (at) => `${-at},${-at}@a.org,${-1 - (at % 3000)}`);
    const { said } = await run(write('ring.csv', `id,email,boss\n${ring}`), '--table', 'people');
    expect(said.at(-2)).to.contain('3000 rows refer to each other in a cycle');
  });

  it('fits long values and large JSON into its updates', async () => {
    await start();
    const row = (id: number) =>
      JSON.stringify({ shop: 'a', id, name: '€'.repeat(id * 1000), tags: Array(1000).fill('"\\') });
    await imported(write('items.jsonl', lines(40, row)));
    expect(await rowsOf('SELECT count(*), max(length(name)) FROM items')).to.deep.equal([
      [40, 40_000],
    ]);
  });

  it('counts nothing twice if two imports race through a failover', async () => {
    await start({ replicas: 3 });
    write('items.csv', `shop,id,views\n${lines(3000, (id) => `a,${id},2`)}`);
    const both = Promise.all([imported('items.csv'), imported('items.csv')]);
    while ((await rowsOf('SELECT 1 FROM items LIMIT 1')).length === 0);
    const { members } = await admin.status();
    await cluster.kill(members.find(({ role }) => role === 'primary')?.name ?? 'no primary');
    const added = (await both).map(({ stdout }) => Number(/added (\d+)/.exec(stdout)?.[1]));
    expect((added[0] ?? 0) + (added[1] ?? 0)).to.equal(3000);
    expect(await rowsOf('SELECT count(*), sum(views) FROM items')).to.deep.equal([[3000, 6000]]);
  });

  it('brings back no row that was removed since an earlier run, unless --again asks for it', async () => {
    await start();
    write('old/notes.csv', 'id,text\n1,a\n2,b\n');
    write('old/people.csv', 'id,email,boss\n1,a@a.org,2\n2,b@a.org,\n');
    await imported('old');
    for (const table of ['notes', 'people']) await edit('remove', { table, id: 1 });
    write('old/notes.csv', 'id,text\n1,corrected\n2,b\n');
    for (const flags of [[], ['--replace']])
      expect(
        (await imported('old', ...flags)).stdout.match(/added 0 rows.*1 row removed since/g),
      ).to.have.length(2);
    expect(await rowsOf('SELECT id FROM notes UNION ALL SELECT id FROM people')).to.deep.equal([
      [2],
      [2],
    ]);
    expect((await imported('old', '--again')).stdout.match(/added 1 row,/g)).to.have.length(2);
  });

  it('corrects the columns that a file has with --replace, and counts that first with --dry-run', async () => {
    await start();
    await imported(
      write('people.csv', 'id,email,boss,visits\n1,a@a.org,,3\n2,b@a.org,1,4\n3,c@a.org,1,5\n'),
    );
    const people = () => rowsOf('SELECT id, email, boss, visits FROM people ORDER BY id');
    const before = await people();
    const { said } = await run(
      write('people.jsonl', '{"id":1,"email":"b@a.org"}\n{"id":2,"boss":9}\n{"id":4,"boss":1}'),
      '--replace',
    );
    expect(said.join('\n'))
      .to.contain('line 1: email must be unique, but another row in the cluster')
      .and.to.contain('line 2: boss 9 refers to no row')
      .and.to.contain('line 3: no row has this key, and a new row needs email');
    write('people.csv', 'id,boss,visits\n1,3,3\n2,,1\n3,1,5\n');
    expect((await imported('people.csv', '--replace', '--dry-run')).stdout).to.equal(
      'people: would add 0 rows, change 2 rows, skip 1 equal row\n',
    );
    expect(await people()).to.deep.equal(before);
    expect((await imported('people.csv', '--replace', '--counters')).stdout).to.equal(
      'people: added 0 rows, changed 2 rows, skipped 1 equal row\n',
    );
    await imported(
      write('people.jsonl', '{"id":3,"email":"new@a.org"}\n{"id":4,"email":"d@a.org"}'),
      '--replace',
    );
    expect(await people()).to.deep.equal([
      [1, 'a@a.org', 3, 3],
      [2, 'b@a.org', null, 1],
      [3, 'new@a.org', 1, 5],
      [4, 'd@a.org', null, 0],
    ]);
  });

  it('moves a row that fits into no update, also after an interruption between its pieces', async () => {
    await start();
    await imported(write('items.csv', 'shop,id\na,1\na,2\n'));
    const long = { name: `x${'🍵'.repeat(30_000)}`, tags: Array<string>(22_000).fill('"') };
    for (const [column, value] of Object.entries(long))
      await edit('patch', { id: 1, changes: { [column]: value } });
    const items = () => rowsOf('SELECT * FROM items');
    const before = await items();
    await runCommand('export', join(folder, 'out'), '--frontend', cluster.frontends.join());
    await admin.close();
    await cluster.close();
    await start();
    const destination = runningCluster(admin, firm);
    let updates = 0;
    const send: typeof destination.send = (args) =>
      ++updates > 2 ? Promise.reject(new HearsayError('TIMEOUT', 'lost')) : destination.send(args);
    const request = { path: join(folder, 'out'), service: firm, notation: {}, renames: [] };
    const interrupted = importRows({ ...destination, send }, request, {
      openScratch: () => openScratchDatabase(folder),
      print() {},
      showing: (_, work) => work(async () => {}),
    });
    expect(await failureOf(interrupted)).to.contain('a repeat continues there');
    expect(await items())
      .to.have.length(1)
      .and.not.deep.equal(before.slice(0, 1));
    await admin.update(IMPORT.name, {
      tables: [{ name: 'items', changes: [{ shop: 'a', id: 1, views: 7 }] }],
    });
    await imported('out');
    expect(await items()).to.deep.equal([[...(before[0] ?? []).slice(0, -1), 7], before[1]]);
  });

  it('asks what the values of a changed export are, if a schema would convert them', async () => {
    await start();
    await imported(write('items.csv', 'shop,id,code\na,1,AB\n'));
    await runCommand(
      'export',
      join(folder, 'out'),
      '--format',
      'csv',
      '--frontend',
      cluster.frontends.join(),
    );
    const correct = (code: string, ...flags: string[]) =>
      run(write('out/items.csv', `shop,id,code\na,1,${code}\n`), '--replace', ...flags);
    expect((await correct('CD')).stdout).to.contain('changed 1 row');
    expect((await correct('ef')).said[0]).to.match(
      /code is "ef", which its schema makes "EF".*--values stored or --values input/,
    );
    for (const [values, code] of [
      ['stored', 'ef'],
      ['input', 'EF'],
    ] as const) {
      await correct('ef', '--values', values);
      expect(await rowsOf('SELECT code FROM items')).to.deep.equal([[code]]);
    }
  });

  it("keeps an export's codes through a spreadsheet, and refuses them after a second saving", async () => {
    await start();
    await imported(write('items.csv', 'shop,id,name\n0017,1,90.750\n'));
    await runCommand(
      'export',
      join(folder, 'out'),
      '--format',
      'csv',
      '--frontend',
      cluster.frontends.join(),
    );
    expect((await imported('out', '--replace')).stdout).to.include(
      'items: added 0 rows, changed 0 rows',
    );
    expect(readFileSync(join(folder, 'out/items.csv'), 'utf8')).to.include(
      '"=""0017""",1,"=""90.750"""',
    );
    write('out/items.csv', 'shop,id,name\n17,1,90.75\n');
    expect((await run('out')).stderr).to.include('but the cluster has shop "0017", id 1');
    expect((await imported('out', '--new-codes')).stdout).to.include('items: added 1 row');
  });

  it('writes nothing if the rows would fill the quota', async () => {
    await start({ quotaBytes: 1024 * 1024 });
    const notes = (text: string) =>
      write('notes.csv', `id,text\n${lines(5000, (id) => `${id},${text}`)}`);
    expect((await run(notes('long'.repeat(60)))).said.at(-1)).to.match(
      /TOO_LARGE: the rows need about .* of the quota, so nothing was written/,
    );
    expect(await rowsOf('SELECT * FROM notes')).to.deep.equal([]);
    // With their recent writes, these rows would not fit either.
    await imported(notes('note'));
  });

  it('fills a new cluster of a service without a seed, by the same rules', async () => {
    write('old/people.csv', 'id,email,visits\n1,a@a.org,3\n2,a@a.org,\n');
    const prepare = () =>
      runCommand(
        'import',
        join(folder, 'old'),
        '--service',
        SERVICE,
        '--data',
        join(folder, 'data'),
      );
    expect((await prepare()).stderr).to.contain('line 3: email must be unique');
    write('old/people.csv', 'id,email,visits\n1,a@a.org,3\n');
    expect((await prepare()).stderr).to.contain('people: added 1 row');
    expect((await prepare()).stderr).to.equal('');
    await start({ dataDir: join(folder, 'data') });
    expect(await rowsOf('SELECT id, visits FROM people')).to.deep.equal([[1, 3]]);
  });

  it("lets a reader's token read and export the tables, and nothing else", async () => {
    const keyFile = join(folder, write('token.key', drawSecret()));
    const tokenOf = (role: 'user' | 'reader' | 'admin') =>
      createToken({ user: 'eve', role, keyFile });
    await start({ tokenKey: keyFile }, await tokenOf('admin'));
    await imported(write('notes.csv', 'id,text\n1,secret\n'), '--token', await tokenOf('admin'));
    const token = await tokenOf('reader');
    const as = (own: string, ...words: string[]) =>
      runCommand(...words, '--token', own, '--frontend', cluster.frontends.join());
    const reading = [
      ['sql', 'SELECT * FROM notes'],
      ['sql', 'SELECT * FROM notes', '--all'],
      ['export', join(folder, 'a')],
      ['export', join(folder, 'b'), '--where', 'id=1'],
    ];
    for (const words of reading) {
      expect((await as(await tokenOf('user'), ...words)).stderr).to.contain('UNAUTHORIZED');
      expect(await as(token, ...words), words.join(' ')).to.include({ status: 0 });
    }
    const writing = [
      ['update', 'remove', 'table=notes', 'id=1'],
      ['import', join(folder, 'notes.csv'), '--service', SERVICE],
      ['backup', join(folder, 'c')],
      ['changes'],
    ];
    for (const words of writing)
      expect((await as(token, ...words)).stderr, words[0]).to.contain('UNAUTHORIZED');
    expect(await rowsOf('SELECT text FROM notes')).to.deep.equal([['secret']]);
  });

  it("downloads no removed row's key for an export", async () => {
    await start();
    const id = 1_234_567_890;
    await imported(write('notes.csv', `id,text\n${id},a\n`));
    await edit('remove', { table: 'notes', id });
    const client = await connectForCommand(cluster.frontends, { user: 'admin' });
    const hasKey = async (rows?: typeof ALL_ROWS) =>
      Buffer.from((await client.snapshotPart('rm-1', null, rows)).bytes).includes(`[${id}]`);
    try {
      expect([await hasKey(), await hasKey(ALL_ROWS)]).to.deep.equal([true, false]);
    } finally {
      await client.close();
    }
  });

  it('is for administrators only, and is listed nowhere', async () => {
    const keyFile = join(folder, write('token.key', drawSecret()));
    const token = await createToken({ user: 'eve', role: 'admin', keyFile });
    await start({ tokenKey: keyFile }, token);
    write('notes.csv', 'id,text\n1,a\n');
    const refused = await run(
      'notes.csv',
      '--token',
      await createToken({ user: 'admin', keyFile }),
    );
    expect(refused.said).to.have.length(1);
    expect(refused.said[0]).to.contain('UNAUTHORIZED: an import needs a token with the role admin');
    await imported('notes.csv', '--token', token);
    expect(admin.operations.map(({ name }) => name)).to.deep.equal(['setEmail', 'remove', 'patch']);
    expect(await failureOf(admin.update('other'))).not.to.contain(IMPORT.name);
  });

  it('without tokens, is refused for another user and for a page of another origin', async () => {
    await start();
    const refused = await run(write('notes.csv', 'id,text\n1,a\n'), '--user', 'ann');
    expect(refused.said[0]).to.contain('UNAUTHORIZED: !import is for the administrator only');
    const request = {
      kind: 'client-update',
      operation: IMPORT.name,
      user: 'admin',
    } as ClientRequest;
    const fromPage = () =>
      new RequestCheck(firm, 'admin').operationOf(request, { visitor: null, isCrossOrigin: true });
    expect(fromPage).to.throw('an import needs a token');
  });

  it('shows in the change feed', async () => {
    await start({ keepHistoryMs: 3_600_000 });
    await imported(write('notes.csv', 'id,text\n1,a\n'));
    const feed = [];
    for await (const { operation, args } of admin.changes()) feed.push([operation, args['tables']]);
    expect(feed).to.deep.equal([
      [IMPORT.name, []],
      [IMPORT.name, [{ name: 'notes', rows: [{ id: 1, text: 'a' }] }]],
    ]);
  });

  it('checks the rows again at the primary', async () => {
    await start();
    const send = (name: string, ...rows: unknown[]) =>
      admin.update(IMPORT.name, { tables: [{ name, rows }] });
    expect(await failureOf(send('notes', { id: 1, text: 2 }))).to.match(/^REFUSED notes.text/);
    expect(await failureOf(send('notes', 1))).to.match(/^REFUSED a row must be an object/);
    expect(await failureOf(send('other'))).to.match(/^REFUSED .* no table "other"/);
    expect(await failureOf(send('staff', { id: 1, store: 1 }))).to.match(/^REFUSED .*stores/);
    const wrong = admin.update(IMPORT.name, {
      tables: [{ name: 'notes', stored: [{ id: 1, text: 2 }] }],
    });
    expect(await failureOf(wrong)).to.equal('REFUSED notes.text cannot store 2');
    const row = { shop: 'a', id: 1, views: 5 };
    expect((await send('items', row, row)).result).to.deep.equal({ added: [1] });
    expect((await send('items', row)).result).to.deep.equal({ added: [0] });
    expect(await rowsOf('SELECT views FROM items')).to.deep.equal([[5]]);
  });
});
