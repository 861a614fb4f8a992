/** What real processes serve at /metrics, held against promtool, the dashboard and the alert rules. */

import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { get } from 'node:https';
import { text as readText } from 'node:stream/consumers';
import { expect } from 'chai';
import { ProcessCluster } from '../../../lab/processes/cluster.js';
import { until } from '../../../lab/processes/until.js';
import type { Client } from '../../../src/client/api.js';
import { FRONTEND_METRICS } from '../../../src/server/frontend/metrics.js';
import { REPLICA_METRICS } from '../../../src/server/replica/metrics.js';
import { read } from '../../docs/pages.js';
import { isInstalled, promtool, RealPrometheus, type ScrapeAccess } from './prometheus.js';

const JOB = 'films';

const MOST = Number.MAX_SAFE_INTEGER;

/** What promtool may find: old names, which go, and some that the library gives to Node's own. */
const KNOWN_FAULTS = /^(hearsay_(clock_ahead|snapshot_pause)_ms|nodejs_active_\w+_total) /;

interface Dashboard {
  readonly panels: readonly { readonly title: string; readonly targets?: readonly Target[] }[];
}

interface Target {
  readonly expr: string;
}

/** The dashboard's queries, with Grafana's variables filled in. */
function dashboardQueries(): string[] {
  const { panels } = JSON.parse(read('deploy/grafana-dashboard.json')) as Dashboard;
  return panels
    .flatMap(({ targets = [] }) => targets)
    .map(({ expr }) => expr.replaceAll('$job', JOB).replaceAll('$__rate_interval', '10s'));
}

/** Names of metrics in a text that have samples; those of a histogram are its three kinds of series. */
const servedIn = (text: string): string[] =>
  [...text.matchAll(/^([a-z]\w*)[{ ]/gm)].map(([, name = '']) => name);

describe('metrics of real processes', () => {
  let cluster: ProcessCluster;
  let client: Client;
  let access: ScrapeAccess;
  /** `HOST:PORT` of all, the front end first. */
  let addresses: string[];

  before(async () => {
    // Some metrics exist only with TLS, or with a history.
    const features = { isSecure: true, replicaWords: ['--keep-history', '1d'] };
    cluster = await ProcessCluster.start({ replicas: 3, frontends: 1, ...features });
    access = cluster.entrance.options as ScrapeAccess;
    client = await cluster.client();
    const { members } = await client.status();
    addresses = [...cluster.urls.map((url) => new URL(url).host), ...members.map(addressOf)];
    await useAll(client);
  });

  after(() => cluster?.close());

  async function textOf(address = ''): Promise<string> {
    const headers = { authorization: `Bearer ${access.token}` };
    const request = get(`https://${address}/metrics`, { ca: access.ca, headers });
    const [response] = (await once(request, 'response')) as [IncomingMessage];
    return readText(response);
  }

  const texts = (): Promise<string[]> => Promise.all(addresses.map(textOf));

  it('count operations by kind, ordering, guarantee and outcome', async () => {
    const [frontend = ''] = await texts();
    for (const labels of [
      'kind="update",ordering="causal",outcome="OK"',
      'kind="update",ordering="forced",outcome="OK"',
      'kind="query",guarantee="fresh",outcome="OK"',
      'kind="query",outcome="REFUSED"',
    ]) {
      expect(frontend).to.match(new RegExp(`^hearsay_operations_total{${labels},.*} [1-9]`, 'm'));
    }
  });

  it('tell how far a member is behind, until it has caught up', async () => {
    const lagOf = async (unit: string): Promise<number> => {
      const text = await textOf(addresses[1]);
      const found = new RegExp(`^hearsay_member_lag_${unit}{member="rm-3",.*} (.*)$`, 'm').exec(
        text,
      );
      return Number(found?.[1]);
    };
    await until('nobody to lag', async () => (await lagOf('records')) === 0);
    cluster.part('rm-3').freeze();
    try {
      for (const operation of ['set', 'put'])
        await client.update(operation, { key: 'b', value: 1 });
      await until('two records that it lacks', async () => (await lagOf('records')) >= 2);
      await until('half a second', async () => (await lagOf('seconds')) > 0.5);
    } finally {
      cluster.part('rm-3').thaw();
    }
    await until('it to have caught up', async () => (await lagOf('records')) === 0);
    expect(await lagOf('seconds')).to.equal(0);
  });

  it('have a value each, of all that are declared', async () => {
    const [frontend = '', ...replicas] = await texts();
    for (const [text, metrics] of [
      [frontend, FRONTEND_METRICS],
      [replicas.join(''), REPLICA_METRICS],
    ] as const) {
      const served = servedIn(text).map((name) => name.replace(/_(bucket|sum|count)$/, ''));
      const expected = metrics.filter(
        ({ name, labels }) =>
          !labels.includes('branch') && !labels.includes('scope') && !name.includes('_files'),
      );
      expect(served).to.include.members(expected.map(({ name }) => name));
    }
  });

  it('report the size and the age of the history as the status does', async () => {
    const historyOf = async () => (await client.status()).members[0]?.history;
    const [before, fromMs] = [await historyOf(), Date.now()];
    const text = await textOf(addresses[1]);
    const valueOf = (name: string): number =>
      Number(new RegExp(`^hearsay_history_${name}{.*} (.*)$`, 'm').exec(text)?.[1]);
    const { sinceMs = Number.NaN, bytes = 0 } = before ?? {};
    expect(valueOf('bytes')).to.be.within(Math.max(1, bytes), (await historyOf())?.bytes ?? 0);
    expect(sinceMs + valueOf('age_seconds') * 1000).to.be.within(fromMs - 100, Date.now() + 100);
  });

  it('are sound to promtool', async function () {
    if (!isInstalled) return this.skip();
    for (const text of await texts()) {
      const { said } = promtool(['check', 'metrics'], text);
      const faults = said.split('\n').filter((line) => line !== '' && !KNOWN_FAULTS.test(line));
      expect(faults).to.deep.equal([]);
    }
  });

  it('are what the alert rules ask for', async () => {
    const served = new Set((await texts()).flatMap(servedIn));
    // This cluster has no branches, scopes or files. tools/page/branches, device/node and files/bucket check their metrics.
    const named = read('deploy/alerts.yml').match(/\bhearsay_(?!branch_|scope_|files)\w+/g) ?? [];
    expect(named).to.have.length.above(7);
    expect([...served]).to.include.members(named);
  });

  it('give an answer to every query of the dashboard', async function () {
    if (!isInstalled) return this.skip();
    const prometheus = await RealPrometheus.start(JOB, addresses, access);
    try {
      let silent = dashboardQueries().filter((query) => !query.includes('hearsay_branch_'));
      expect(silent).to.have.length.above(20);
      await until('an answer to each', async () => {
        await useAll(client);
        const answers = await Promise.all(silent.map((query) => prometheus.query(query)));
        silent = silent.filter((_, index) => answers[index]?.length === 0);
        return silent.length === 0;
      }).catch((error: unknown) => {
        throw new Error(`without an answer: ${silent.join('\n')}`, { cause: error });
      });
    } finally {
      await prometheus.close();
    }
  });
});

const addressOf = ({ address }: { readonly address: string }): string => address;

/** One of each kind of request, and one that is refused. */
async function useAll(client: Client): Promise<void> {
  await client.update('set', { key: 'a', value: 'b' });
  await client.update('put', { key: 'a', value: 'b' });
  await client.query('get', { key: 'a' }, { consistency: 'fresh' });
  // A scan follows its whole table. Only the replica that runs it counts that.
  const scan = client.watchQuery('scan', { prefix: '' });
  await scan.next();
  await scan.return?.();
  // More than JSON can say.
  for (let n = 0; n < 2; n++) await client.update('add', { key: 'a', amount: MOST });
  const refusal = await client.query('count', { key: 'a' }).catch((error: unknown) => error);
  expect(refusal).to.have.property('code', 'REFUSED');
}
