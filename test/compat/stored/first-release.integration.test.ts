/** The data of the first release open whole, and the line mode prints what that release printed. */

import { execFileSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { reservePort } from '../../../lab/processes/ports.js';
import { type Service, startCluster } from '../../../src/index.js';
import { serviceByName } from '../../../src/services/registry.js';
import { firstPortsOf } from '../../../src/tools/cli/ports.js';
import { ROOT } from '../../docs/pages.js';
import { HearsayProcess } from '../../tools/cli/hearsay-process.js';
import { postcodesIo } from '../../services/hungry/small-data.js';
import { PostcodeSite } from '../../integration/support/postcode-site.js';
import { pinDials } from './cluster.js';

const RELEASED = join(ROOT, 'test/compat/releases/12d5f3d1');

const NAMES = readdirSync(RELEASED).flatMap((file) => /^(.*)\.txt$/.exec(file)?.[1] ?? []);

interface Run {
  readonly lines: string[];
  readonly answers: string[];
}

/** The user, and what is asked and answered between two starts. */
function expected(name: string): { readonly user: string; readonly runs: readonly Run[] } {
  const text = readFileSync(join(RELEASED, `${name}.txt`), 'utf8');
  const user = /^# user (.*)$/m.exec(text)?.[1] ?? '';
  const runs = text.split('# again\n').map((part) => {
    const all = part.split('\n').filter((line) => line !== '' && !line.startsWith('#'));
    const lines = all.filter((line) => line.startsWith('> ')).map((line) => line.slice(2));
    return { lines, answers: all.filter((line) => !line.startsWith('> ')) };
  });
  return { user, runs };
}

describe('the data of 12d5f3d1', () => {
  let data: string;
  let site: PostcodeSite;
  let releaseDials: () => void;

  beforeEach(async () => {
    data = mkdtempSync(join(tmpdir(), 'hearsay-released-'));
    site = await PostcodeSite.open();
    site.reply = postcodesIo.found({ latitude: 51.50354, longitude: -0.127695 });
    const first = firstPortsOf(process.env).frontend;
    const ownPorts = Array.from({ length: 200 }, (_, index) => first + index);
    releaseDials = pinDials([...ownPorts, Number(new URL(site.url).port)], await reservePort());
  });

  afterEach(async () => {
    releaseDials();
    await HearsayProcess.endAll();
    await site.close();
    rmSync(data, { recursive: true, force: true });
  });

  const replicas = (): string[] => readdirSync(data).filter((name) => name.startsWith('rm-'));

  /** Starts the cluster of `data`, asks all lines, and stops it. */
  async function answersOf(service: Service, user: string, lines: readonly string[]) {
    const settings =
      service.name === 'hungry' ? { postcodesIo: site.url, getthedata: site.url } : {};
    const cluster = await startCluster({ service, dataDir: data, settings });
    const client = new HearsayProcess('client', user, '--frontend', cluster.frontends[0] ?? '');
    client.input(`${lines.join('\n')}\n`);
    const { stdout, stderr } = await client.ended;
    await cluster.close();
    // Right after a start, the replicas may not be in sync yet.
    expect(stderr.replaceAll(/^warning: too few replicas answered.*\n/gm, '')).to.equal('');
    return stdout.trimEnd().split('\n');
  }

  expect(NAMES).to.have.length(9);
  for (const name of NAMES) {
    it(`${name} opens with all that was acknowledged, and goes on`, async () => {
      execFileSync('tar', ['-xzf', join(RELEASED, `${name}.tar.gz`), '-C', data]);
      const before = replicas();
      const { user, runs } = expected(name);
      for (const { lines, answers } of runs) {
        const given = await answersOf(serviceByName(name.split('-')[0] ?? ''), user, lines);
        expect(given).to.deep.equal(answers);
      }
      // A replica that cannot read its folder sets the folder aside, and copies a peer.
      expect(replicas()).to.deep.equal(before);
    });
  }
});
