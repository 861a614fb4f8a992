/** Follows the operating pages and the reference as an operator does, with the commands of their code blocks. */

import { readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { zipSync } from 'fflate';
import initSqlJs from 'sql.js';
import { z } from 'zod';
import { LonePostgres } from '../../bench/beside/lone-postgres.js';
import { foldersOnPath, folderWith } from '../../bench/beside/programs.js';
import { reservePort } from '../../lab/processes/ports.js';
import { until } from '../../lab/processes/until.js';
import { lagNotes } from '../../src/client/status/lag-notes.js';
import { ArgumentCheck } from '../../src/engine/contract/argument-check.js';
import { statusTable } from '../../src/tools/lines/status-table.js';
import { type Nginx, nginxPath, startNginx } from '../integration/support/nginx.js';
import { PostcodeSite } from '../integration/support/postcode-site.js';
import { RealEtcd } from '../platform/discovery/real-etcd.js';
import { blocks, filesIn, read, ROOT } from './pages.js';
import { Site } from './site.js';

const PROGRAMS = ['bash', 'createdb', 'curl', 'etcd', 'jq', 'prometheus', 'sha256sum'];
const REFERENCE = [
  'built-in-services',
  'cli',
  'deployment',
  'errors',
  'formats',
  'imports',
  'limits',
  'metrics',
];
const PAGES = [
  // growth.integration.test.ts follows the page that is left out.
  ...filesIn('docs/operating', '.md').filter((page) => !page.endsWith('/growth.md')),
  ...REFERENCE.map((name) => `docs/reference/${name}.md`),
];
const FRONTEND = '--frontend 10.0.0.1:7100';

describe('the operating pages (left out without one of their programs)', () => {
  const unused = new Set(PAGES.flatMap((page) => blocks(page, '\\w*')));

  /** Returns the first block of a page that contains `text`. */
  function block(name: string, text: string): string {
    const page = PAGES.find((each) => each.endsWith(`/${name}.md`)) ?? name;
    const found = blocks(page, '\\w*').find((each) => each.includes(text));
    if (found === undefined) throw new Error(`${page} has no block with "${text}"`);
    unused.delete(found);
    return found;
  }

  before(function () {
    if (PROGRAMS.some((name) => folderWith([name], foldersOnPath()) === null)) this.skip();
  });

  describe('on three machines', () => {
    let site: Site;

    const follow = (page: string, text: string): Promise<string> => site.run(block(page, text));
    const valueAt = (machine: number): Promise<string> =>
      site.hearsay(`query get key=a --consistency fresh --frontend 10.0.0.${machine}:7100`);
    const members = async (): Promise<string[]> => {
      const status = await site.hearsay(`status --json ${FRONTEND}`);
      const { members: all } = JSON.parse(status) as { members: { name: string }[] };
      return all.map(({ name }) => name).sort();
    };

    async function valuesIn(file: string): Promise<string> {
      const database = new (await initSqlJs()).Database(readFileSync(join(site.folder, file)));
      return JSON.stringify(database.exec('SELECT * FROM entries'));
    }

    before(() => {
      site = new Site();
    });

    after(() => site.close());

    it('start a cluster', async () => {
      await follow('deploy', 'key make');
      // On 127.0.0.1 only this setting makes a front end require tokens.
      site.environment['HEARSAY_TOKEN_KEY'] = site.environment['HEARSAY_CLUSTER_KEY'];
      await follow('deploy', '--name rm-3');
      expect((await follow('deploy', 'HEARSAY_TOKEN=')).match(/ACTIVE/g)).to.have.length(3);
      await site.hearsay(`update set key=a value=precious ${FRONTEND}`);
    });

    it('start Prometheus, and check the health', async () => {
      await follow('monitoring', 'prometheus.token');
      const configuration = await site.localize(block('monitoring', 'scrape_configs'));
      writeFileSync(join(site.folder, 'prometheus.yml'), configuration);
      writeFileSync(join(site.folder, 'alerts.yml'), read('deploy/alerts.yml'));
      const files = '--config.file=prometheus.yml --storage.tsdb.path=series';
      await site.run(`prometheus ${files} --web.listen-address=10.0.0.9:9090`);
      expect(await follow('monitoring', '/livez')).to.include('ready');
    });

    it('make and revoke a token', async () => {
      expect(await follow('security', 'token revoke')).to.include('"precious"');
      const token = join(site.folder, '42.token');
      const ask = () => site.hearsay(`status ${FRONTEND} --token ${token}`).catch(String);
      await until('the revocation', async () => (await ask()).includes('was revoked'));
    });

    it('drain a replica', async () => {
      expect(await follow('operate', 'offline')).to.match(/rm-2 .*OFFLINE/);
      expect(await follow('operate', 'hearsay status --frontend'))
        .to.match(/^hearsay .*: everywhere\nservice .*: all processes$/m)
        .and.not.include('OFFLINE');
    });

    it('back up and export', async () => {
      expect(await follow('backup', 'verify kv.hearsay')).to.include('is whole');
      expect(await follow('backup', 'gzip')).to.include('is whole');
      const [hash] = (await follow('formats', 'sha256sum')).split(' ');
      expect(await site.shell('head -n 1 kv.hearsay')).to.equal(`hearsay backup 1 ${hash}\n`);
      await follow('backup', '--format csv');
      expect(await valuesIn('kv.sqlite')).to.include('precious');
      expect(await site.shell('cat tables/*.csv')).to.include('precious');
    });

    it('archive a mistake, and export the state before it', async () => {
      expect(await follow('backup', 'hearsay archive')).to.include('restores any time');
      await site.hearsay(`update set key=a value=newer ${FRONTEND}`);
      await site.hearsay(`update delete key=a ${FRONTEND}`);
      await site.shell(`hearsay update set key=b "value=it's \\"good\\"" ${FRONTEND}`);
      const deletedTime = new Date().toISOString();
      await until('the end of the archive', async () => {
        const report = await site.hearsay(`verify ${join(site.folder, 'kv-archive')} --json`);
        return (JSON.parse(report) as { until: string }).until > deletedTime;
      });
      const { timeMs } = JSON.parse(await follow('backup', 'hearsay changes')) as {
        timeMs: number;
      };
      site.replacements.set('--until 14:04', `--until ${timeMs}`);
      await follow('backup', 'before.sqlite');
      expect(await valuesIn('before.sqlite')).to.include('newer');
    });

    it('scrape all six ports', async () => {
      const ask = "curl --fail 10.0.0.9:9090/api/v1/query --data-urlencode 'query=sum(up)'";
      await until('all targets', async () => (await site.shell(ask)).includes('"6"'), 300);
      await site.stop('prometheus');
    });

    it('rebuild a replica', async () => {
      await follow('emergencies', 'hearsay rebuild');
      expect(await site.shell('ls /var/lib/hearsay', '10.0.0.3')).to.include('rm-3.retired-');
    });

    it('recover from a lost majority', async () => {
      await Promise.all([site.stop('--name rm-2'), site.stop('--name rm-3')]);
      await follow('emergencies', 'hearsay recover');
      expect(await members()).to.deep.equal(['rm-1']);
    });

    it('return the whole cluster to a point in time', async () => {
      await site.stop('');
      await follow('backup', 'restore kv-archive');
      expect(await site.shell('cat lost.jsonl')).to.include('"delete"');
      await follow('deploy', '--name rm-3');
      expect(await valueAt(3)).to.equal('"newer"\n');
    });

    it('repeat the good updates', async () => {
      const get = `query get key=b ${FRONTEND}`;
      expect(await site.hearsay(get)).to.equal('null\n');
      await site.shell(block('backup', 'while read'));
      expect(JSON.parse(await site.hearsay(get))).to.equal('it\'s "good"');
      expect(await valueAt(1)).to.equal('"newer"\n');
    });

    it('replace a dead machine', async () => {
      await site.stop('--name rm-2');
      expect(await follow('emergencies', 'HEARSAY_TOKEN=')).to.match(/rm-2 .*UNREACHABLE/);
      expect(await follow('emergencies', '--replace')).to.match(/rm-2 .*ACTIVE/);
      expect(await valueAt(5)).to.equal('"newer"\n');
    });

    it('replace a running machine', async () => {
      await follow('operate', 'hearsay retire');
      expect(await members()).to.deep.equal(['rm-1', 'rm-2', 'rm-4']);
    });

    it('try a backup on one machine', async () => {
      await site.stop('');
      for (const name of ['CLUSTER_KEY', 'TOKEN_KEY', 'TOKEN'])
        site.environment[`HEARSAY_${name}`] = undefined;
      const output = await site.shell(block('backup', '--data new'), undefined, 'get key=a\n');
      expect(output).to.match(/^"precious"$/m);
    });
  });

  describe('at an office with two shops', () => {
    let site: Site;
    let nginx: Nginx | undefined;

    /** Moves a shop's commands to its own machine. */
    const atShop = (number: number, script: string): string =>
      script
        .replaceAll('shop-1', `shop-${number}`)
        .replaceAll('127.0.0.1:7100', `10.0.0.${number + 1}:7100`);
    const untilSold = (number: number, count: number) =>
      until(`${count} sales at shop-${number}`, async () => {
        const [, query = ''] = block('branches', 'key=sold').split('\n');
        return (await site.shell(atShop(number, query))) === `${count}\n`;
      });
    const sell = (): Promise<string> =>
      site.shell(atShop(1, block('branches', 'key=sold').split('\n')[0] ?? ''));

    before(() => {
      site = new Site();
    });

    after(async () => {
      await site.close();
      await nginx?.stop();
    });

    it('start the office, one shop directly and one through nginx', async () => {
      await site.run(block('branches', 'key make'));
      await site.run(block('deploy', 'HEARSAY_TOKEN='));
      for (const number of [1, 2]) {
        await site.run(atShop(number, block('branches', 'hearsay enrol')));
        await site.shell(`mv shop-${number}.key /etc/hearsay`);
      }
      const shop = block('branches', '--branch');
      let second = atShop(2, shop);
      const server = block('branches', 'proxy_pass');
      if (nginxPath !== undefined) {
        const proxy = `127.0.0.1:${await reservePort()}`;
        const named = server
          .replaceAll('/etc/hearsay/', '')
          .replace('listen 443', `listen ${proxy}`);
        const frontends = [await site.localize('10.0.0.1:7100')];
        nginx = await startNginx({ frontends, more: await site.localize(named) });
        site.environment['NODE_EXTRA_CA_CERTS'] = nginx.caFile;
        second = second.replace('10.0.0.1:7200', `wss://${proxy}/office`);
      }
      await site.run(atShop(1, shop) + second);
      await sell();
      await untilSold(2, 1);
    });

    it('replace and revoke one shop, and remove the other', async () => {
      await site.stop('--name shop-1');
      await site.shell('rm -r /var/lib/hearsay', '10.0.0.2');
      await site.run(atShop(1, block('branches', '--replace')));
      await untilSold(1, 1);
      expect(await site.shell(block('branches', 'hearsay retire'))).to.include(
        'the branch shop-2 is retired',
      );
      expect(await site.shell(block('branches', '--revoke'))).to.include('revoked and retired');
    });

    it('restore the office for a refill', async () => {
      await site.shell(`hearsay backup office.hearsay ${FRONTEND}`);
      await site.stop('--name office');
      await site.shell('rm -r /var/lib/hearsay');
      expect(await site.shell(block('branches', '--refill'))).to.include('begins with kv');
    });
  });

  describe('on one machine', () => {
    let site: Site;

    beforeEach(() => {
      site = new Site();
    });

    afterEach(() => site.close());

    const answers = (script: string, lines: string): Promise<string> =>
      site.shell(script, undefined, lines);

    it('start separate processes', async () => {
      await site.run(block('deployment', 'hearsay frontend'));
      expect(await site.hearsay(`query get key=a ${FRONTEND}`)).to.equal('null\n');
    });

    it('discover a cluster in etcd', async () => {
      const etcd = await RealEtcd.start();
      try {
        site.replacements.set('10.0.0.9:2379', etcd.address);
        expect(await site.run(block('deployment', 'etcd://'))).to.match(/rm-1 .*ACTIVE/);
      } finally {
        await etcd.close();
      }
    });

    it('keep the state on disk', async () => {
      const script = block('storage', '--state disk');
      expect(await answers(script, 'set key=a value=1\nget key=a\n')).to.match(/\n1\n$/);
    });

    it('keep the state in PostgreSQL', async function () {
      const postgres = (await LonePostgres.start()) ?? this.skip();
      try {
        await postgres.ask("CREATE ROLE hearsay LOGIN CREATEDB PASSWORD 'secret'");
        site.environment['PGPASSWORD'] = 'secret';
        const script = block('deployment', 'createdb').replaceAll(
          '5432',
          new URL(postgres.url).port,
        );
        expect(await answers(script, 'set key=a value=1\nget key=a\n')).to.match(/\n1\n$/);
      } finally {
        await postgres.close();
      }
    });

    it('import a release of MovieLens', async () => {
      const files = filesIn('db/movies', '.csv').map((file) => [file, Buffer.from(read(file))]);
      const zip = zipSync(Object.fromEntries(files) as Record<string, Buffer>);
      writeFileSync(join(site.folder, 'ml-latest-small.zip'), zip);
      const script = block('imports', 'hearsay import');
      expect(await answers(script, 'movie movieId=1\n')).to.include('"title"');
    });

    it('order food', async () => {
      const [command, output] = block('built-in-services', '$ hearsay').slice(2).split('\nEND\n');
      const postcodes = await PostcodeSite.open();
      try {
        const flags = `--postcodes-io ${postcodes.url} --getthedata ${postcodes.url}`;
        site.replacements.set('--service hungry', `--service hungry ${flags}`);
        expect(await site.shell(`${command}\nEND`)).to.equal(output);
      } finally {
        await postcodes.close();
      }
    });

    it('limit the time of service code', async () => {
      await site.shell('mkdir node_modules');
      symlinkSync(ROOT, join(site.folder, 'node_modules/hearsay'));
      symlinkSync(join(ROOT, 'node_modules/zod'), join(site.folder, 'node_modules/zod'));
      writeFileSync(join(site.folder, 'slow.mjs'), block('limits', 'defineService'));
      expect(await answers('hearsay up 1 1 --service ./slow.mjs --ephemeral', 'spin\n')).to.match(
        /^error TOO_LARGE: .*ran longer than 200 ms/,
      );
    });
  });

  describe('in all', () => {
    it('show absent members as `status` does', () => {
      const on = (time: string): number => Date.parse(`2026-03-${time}Z`);
      const catchUp = { sinceMs: on('30T07:02'), received: 500_000 };
      const peerLags = [
        { name: 'rm-4', records: 702_113, oldestMs: on('14T10:20'), absentSinceMs: null, catchUp },
        {
          name: 'rm-5',
          records: 1_190_022,
          oldestMs: on('02T18:45'),
          absentSinceMs: on('02T18:45'),
        },
      ];
      const report = { peerLags, backlog: { bytes: 170 * 2 ** 20 } };
      const members = [1, 2, 3, 4, 5].map((n) => ({ name: `rm-${n}`, ...(n <= 3 && report) }));
      expect(block('monitoring', 'catching up').trim().split('\n')).to.deep.equal(
        lagNotes(members as never),
      );
    });

    it('show branches as `status` does', () => {
      const usual = {
        absentSinceMs: null,
        absentMs: 0,
        relay: 'office',
        serviceVersion: 2,
        hearsayVersion: 'X.Y.Z',
        unreached: [],
        catchUp: null,
      };
      const away = { absentSinceMs: Date.parse('2026-03-02T18:45Z'), relay: null };
      const special: Record<number, object> = {
        7: { isOutdated: true, serviceVersion: 1, records: 412 },
        31: { ...away, absentMs: 12 * 86_400_000, records: 90_022 },
      };
      const branches = Array.from({ length: 50 }, (_, index) => ({
        ...{ name: `shop-${index + 1}`, ...usual },
        ...(index > 38 ? away : special[index + 1]),
      }));
      const status = { view: null, members: [], frontends: [], branches };
      expect(statusTable('kv', status as never)).to.include(block('branches', 'need attention'));
    });

    it('show the issues of an invalid call', () => {
      const args = z.object({ guests: z.array(z.object({ email: z.email() })) });
      expect(() => new ArgumentCheck('invite', args).parse({ guests: [{ email: 'ann@' }] }))
        .to.throw()
        .with.deep.property('issues', JSON.parse(block('errors', '"path"')));
    });

    it('have no block that no test runs', () => {
      // certificates.integration.test.ts runs the blocks on TLS, and the terminal's log.test.ts the event log.
      expect([...unused].filter((each) => !/ca\.pem|done in/.test(each))).to.deep.equal([]);
    });
  });
});
