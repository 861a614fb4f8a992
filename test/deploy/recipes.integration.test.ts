/** Replays the files in deploy/ with their own commands, environment, restrictions, probes and restart policy. */

import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { expect } from 'chai';
import { makeAuthority, makeCertificate, type Pem } from '../../lab/processes/certificates.js';
import { until } from '../../lab/processes/until.js';
import { SMALL_BYTES } from '../../src/platform/files/file-bytes.js';
import { read, ROOT } from '../docs/pages.js';
import { canDeploy, Deployment, operator, type Supervised } from './deployment.js';
import {
  COMPOSE,
  composeWorkloads,
  kubernetesWorkloads,
  NAMESPACE,
  POD_RESOLVER,
  systemdWorkloads,
  type Workload,
} from './recipes.js';

const IPV4 = '10.0.0.';
const IPV6 = 'fd00::';

/** The first replica of a template, without the peers that it would wait for. */
const firstAlone = ([first = expect.fail()]: readonly Workload[]): Workload => ({
  ...first,
  command: first.command.map((word) =>
    word
      .replace(/^10\.0\.0\.2:7200,.*/, '10.0.0.1:7200')
      .replaceAll(/,hearsay-rm-\d\.\$replicas:7200/g, ''),
  ),
});

interface Recipe {
  readonly workloads: () => readonly Workload[];
  /** The flags with which a command finds the cluster. */
  readonly client: string;
  readonly subnet?: string;
  readonly resolver?: string;
  readonly createSecrets?: () => Promise<void>;
}

describe('deployment recipes (left out without root, or without one of their programs)', () => {
  let deployment: Deployment;
  let running: Supervised[];
  let client: string;

  const shell = (line: string): Promise<string> => deployment.exec(operator('sh', '-c', line));
  const hearsay = (line: string, flags = client): Promise<string> =>
    shell(`hearsay ${line} ${flags} --token admin.token`);
  const processAt = (index: number): Supervised => running[index] ?? expect.fail('no such process');
  const members = async (): Promise<string[]> => {
    const status = JSON.parse(await hearsay('status --json')) as { members: { name: string }[] };
    return status.members.map(({ name }) => name).sort();
  };
  const visits = (flags = client): Promise<string> =>
    hearsay('query count key=visits --consistency fresh --timeout 60000', flags);
  const logs = (process: Supervised, pattern: RegExp): Promise<void> =>
    until(`${pattern} on stderr`, async () => pattern.test(process.stderr()));

  before(function () {
    if (!canDeploy('prometheus')) this.skip();
  });

  afterEach(function () {
    const error = this.currentTest?.err;
    if (error !== undefined) error.message += `\n${deployment.log}`;
  });

  function deploy(recipe: Recipe, replicas = 3): void {
    before(async () => {
      deployment = new Deployment(recipe.subnet ?? IPV4);
      client = recipe.client;
      const workloads = recipe.workloads();
      await deployment.prepare(workloads, recipe.resolver);
      await recipe.createSecrets?.();
      running = workloads.map((workload) => deployment.start(workload));
      await shell(
        'hearsay token make --user eve --role admin --token-key cluster.key > admin.token',
      );
    });

    after(() => deployment.close());

    it('forms a cluster without a restart, and stores an update', async () => {
      await deployment.healthy(...running);
      await until('all members', async () => (await members()).length === replicas, 300);
      await hearsay(
        `update add key=visits amount=1 --min-copies ${Math.min(2, replicas)} --timeout 60000`,
      );
      expect(running.flatMap(({ exits }) => exits)).to.deep.equal([]);
    });
  }

  /** Runs the backup line of a template's instructions, and returns the backup's size. */
  async function backUp(template: string): Promise<number> {
    const [line] = /sh -c '.*hearsay backup -'/.exec(read(template)) ?? [];
    return Number(await deployment.exec(processAt(0).workload, ['sh', '-c', `${line} | wc -c`]));
  }

  /** Each failure is played on one recipe. The other recipes must have the same settings. */
  function isSetUpForFailures(): void {
    it('has the settings for a crash, a lost volume, a retirement and a large backup', () => {
      for (const { workload } of running) {
        const { command, environment, volumes, restartsAfter } = workload;
        const [, data] = /--data[ =](\S+)/.exec(command.join(' ')) ?? [];
        expect(restartsAfter(137), 'a restart after SIGKILL').to.equal(true);
        expect(command).to.include.members(['--replace', '--stay-retired']);
        expect(Object.keys(volumes)).to.include.members([data, environment['TMPDIR'] ?? '/tmp']);
      }
    });
  }

  function isScraped(edit: (configuration: string) => string): void {
    it('is scraped with prometheus.yml', async () => {
      const configuration = read('deploy/prometheus.yml');
      deployment.write(
        'operator/prometheus.yml',
        edit(configuration).replace('scrape_interval: 5s', 'scrape_interval: 1s'),
      );
      deployment.write('operator/alerts.yml', read('deploy/alerts.yml'));
      await shell(/hearsay token make.*/.exec(configuration)?.[0] ?? 'false');
      const prometheus = deployment.start(
        operator('prometheus', '--config.file=prometheus.yml', '--storage.tsdb.path=series'),
      );
      const ports = 2 * running.length;
      const query = `sum(up) == ${ports} and count(up) == ${ports} and sum(hearsay_primary) == 1`;
      const ask = `curl -s 127.0.0.1:9090/api/v1/query --data-urlencode 'query=${query}' || true`;
      await until(query, async () => (await shell(ask)).includes(`"${ports}"`), 300);
      await prometheus.crash();
    });
  }

  describe('hearsay.service', () => {
    deploy({ workloads: () => systemdWorkloads('hearsay'), client: '--frontend 10.0.0.1:7100' });
    isSetUpForFailures();

    it('stops on SIGTERM, and replaces a founder that lost its volume', async () => {
      const founder = processAt(0);
      await founder.stop();
      expect(founder.exits.at(-1)).to.equal(0);
      deployment.loseVolumes(founder.workload);
      running[0] = deployment.start(founder.workload);
      await deployment.healthy(processAt(0));
      expect(processAt(0).stderr())
        .to.include('with the snapshot of')
        .and.not.include('has founded');
      expect(await visits()).to.equal('1');
    });

    it('keeps a retired replica out until its marker is deleted', async () => {
      const names = await members();
      const { workload, exits } = processAt(2);
      const { length } = exits;
      await hearsay(`retire ${names[2]}`);
      await until('the exit', async () => exits.length > length);
      expect(exits[length]).to.equal(0);
      // systemd starts the unit again at the next boot.
      const reboot = (): void => {
        if (!workload.restartsAfter(0)) running[2] = deployment.start(workload);
      };
      reboot();
      const notice = /stays out of the cluster; to rejoin, delete (\S+)\n/;
      await logs(processAt(2), notice);
      expect(await members()).to.deep.equal(names.slice(0, 2));
      await deployment.exec(workload, ['rm', notice.exec(processAt(2).stderr())?.[1] ?? '']);
      reboot();
      await deployment.healthy(processAt(2));
    });
  });

  describe('hearsay-replica.service and hearsay-frontend.service', () => {
    const workloads = () => [
      firstAlone(systemdWorkloads('hearsay-replica')),
      ...systemdWorkloads('hearsay-frontend'),
    ];
    deploy({ workloads, client: '--frontend 10.0.0.1:7100' }, 1);

    it('also starts from an older unit, which forbids netlink', async () => {
      await processAt(0).stop();
      const older = {
        ...processAt(0).workload,
        addressFamilies: ['AF_INET', 'AF_INET6', 'AF_UNIX'],
      };
      const listing = deployment.exec(older, ['node', '-e', 'os.networkInterfaces()']);
      expect(await listing.catch(String)).to.match(/error 97|EAFNOSUPPORT/);
      await deployment.healthy(deployment.start(older));
      expect(await visits()).to.equal('1');
    });

    it('logs why a front end cannot connect, and recovers without a restart', async () => {
      await processAt(1).stop();
      deployment.write('other/cluster.key', `${'x'.repeat(43)}\n`);
      const frontend = deployment.start({
        ...processAt(1).workload,
        secrets: { '/etc/hearsay': 'other' },
      });
      await logs(frontend, /the same --cluster-key/);
      await logs(frontend, /cannot connect: nothing listens at 10.0.0.2:7200/);
      deployment.write('other/cluster.key', await shell('cat cluster.key'));
      await deployment.healthy(frontend);
      expect(frontend.exits).to.deep.equal([]);
    });
  });

  describe('compose.yaml', () => {
    deploy({ workloads: composeWorkloads, client: '--frontend replica-1:7100' });
    isSetUpForFailures();

    it('advertises the published ports, and accepts the token of its instructions', async () => {
      const [, line = ''] = /exec replica-1 (.*)/.exec(read('deploy/compose.yaml')) ?? [];
      const token = await deployment.exec(processAt(0).workload, line.split(' '));
      for (const [name, { ports }] of Object.entries(COMPOSE.services)) {
        const [host, published, inner] = ports.join().split(':');
        const status = await shell(
          `hearsay status --json --frontend ${name}:${inner} --token ${token}`,
        );
        expect(status).to.include(`${host}:${published}`);
      }
    });

    it('loads a key file that was replaced by a rename', async () => {
      const token = await shell('hearsay token make --user ann --token-key cluster.key');
      const ask = () => shell(`hearsay query get key=a ${client} --token ${token}`).catch(String);
      expect(await ask()).to.equal('null');
      await shell(
        'cp cluster.key next.key && hearsay token revoke --user ann --token-key next.key',
      );
      deployment.replace('keys/cluster.key', `${await shell('cat next.key')}\n`);
      await until('the revocation', async () => (await ask()).includes('was revoked'), 300);
    });

    it('restarts after every process crashed, with its data', async () => {
      await Promise.all(running.map((each) => each.crash()));
      await deployment.healthy(...running);
      expect(await visits()).to.equal('1');
    });

    it('writes a backup with the line of its instructions', async () => {
      expect(await backUp('deploy/compose.yaml')).to.be.above(0);
    });
  });

  // The replay of kustomization.yaml runs all three pods.
  describe('kubernetes.yaml, with its first pod', () => {
    const recipe = {
      workloads: () => [firstAlone(kubernetesWorkloads(read('deploy/kubernetes.yaml'), IPV4))],
      resolver: POD_RESOLVER,
      client: `--frontend ws://hearsay.${NAMESPACE}.svc:7100`,
    };
    deploy(recipe, 1);
    isScraped((configuration) => configuration);

    it('writes a backup that needs a temporary file, with the line of its instructions', async () => {
      const value = 'x'.repeat(60_000);
      const count = Math.ceil(SMALL_BYTES / value.length) + 1;
      const lines = Array.from({ length: count }, (_, key) => `set key=k${key} value=${value}\n`);
      deployment.write('operator/lines', lines.join(''));
      await hearsay('client < lines');
      expect(await backUp('deploy/kubernetes.yaml')).to.be.above(SMALL_BYTES);
    });
  });

  describe('kustomization.yaml, which adds TLS, in IPv6 pods', () => {
    const names = [...read('deploy/kustomization.yaml').matchAll(/DNS:(\S+)/g)].map(
      ([, name = '']) => name.replace('NAMESPACE', NAMESPACE),
    );
    const render = () =>
      execFileSync('kubectl', ['kustomize', join(ROOT, 'deploy')], { encoding: 'utf8' });
    let authority: Pem;
    const issue = async (until?: Date): Promise<void> => {
      const { cert, key } = await makeCertificate(authority, names, until);
      deployment.write('hearsay-tls/tls.crt', cert);
      deployment.write('hearsay-tls/tls.key', key);
    };

    deploy({
      workloads: () => kubernetesWorkloads(render(), IPV6),
      subnet: IPV6,
      resolver: POD_RESOLVER,
      client: `--frontend wss://hearsay.${NAMESPACE}.svc:7100 --tls-ca ca.crt`,
      async createSecrets() {
        authority = await makeAuthority('test');
        for (const folder of ['hearsay-tls', 'operator'])
          deployment.write(`${folder}/ca.crt`, authority.cert);
        await issue();
      },
    });

    it('is trusted by clients at an advertised address, and through dns://', async () => {
      const [advertised] = /[\w.-]+:7100/.exec(await hearsay('status --json')) ?? [];
      expect(await visits(`--frontend ${advertised} --tls-ca ca.crt`)).to.equal('1');
      expect(
        await visits(`--discover dns://hearsay-replicas.${NAMESPACE}.svc:7100 --tls-ca ca.crt`),
      ).to.equal('1');
    });

    it('founds no second cluster while the certificate is expired, and loads its renewal', async () => {
      await issue(new Date(Date.now() - 1000));
      await logs(processAt(0), /tls.crt expired at/);
      const { workload, exits } = processAt(0);
      await processAt(0).stop();
      expect(exits).to.deep.equal([0]);
      deployment.loseVolumes(workload);
      running[0] = deployment.start(workload);
      // Without a reason to wait, a founder listens for 3 s.
      const [readiness = [], startup = []] = workload.probes;
      await logs(processAt(0), /the certificate of .* has expired/);
      // That line may come before the port is open.
      const isListening = () =>
        deployment.exec(workload, startup).then(
          () => true,
          () => false,
        );
      await until('the startup probe', isListening, 300);
      const endMs = performance.now() + 4000;
      await until(
        'the end of the usual wait',
        async () => {
          const reason = await deployment.exec(
            workload,
            readiness.filter((word) => word !== '--fail'),
          );
          expect(reason).to.include('not ready');
          return reason.includes('has expired') && performance.now() > endMs;
        },
        300,
      );
      await issue();
      await deployment.healthy(processAt(0));
      expect(processAt(0).stderr())
        .to.include('with the snapshot of')
        .and.not.include('has founded');
      expect(await visits()).to.equal('1');
    });

    isScraped((configuration) => configuration.replaceAll(/# (?=scheme:|tls_config:)/g, ''));
    isSetUpForFailures();
  });
});
