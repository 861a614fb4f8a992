/** Commands in shell scripts: `-`, pipes, links, modes, and output that cannot be written. */

import { execFile } from 'node:child_process';
import { existsSync, lstatSync, mkdtempSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { type Cluster, startCluster } from '../../../src/index.js';
import { kv } from '../../../src/services/kv/kv.js';
import { PROGRAM } from './hearsay-process.js';

describe('the files of commands', () => {
  let folder: string;
  let cluster: Cluster;

  before(async () => {
    folder = mkdtempSync(join(tmpdir(), 'hearsay-files-'));
    cluster = await startCluster({ service: kv, dataDir: join(folder, 'data'), replicas: 1 });
  });

  after(async () => {
    await cluster.close();
    rmSync(folder, { recursive: true, force: true });
  });

  /** Runs a script in which `$AT` selects the cluster. Checks its exit status, and returns all its output. */
  async function shell(script: string, status = 0): Promise<string> {
    const env = {
      ...process.env,
      NODE: process.execPath,
      PROGRAM,
      AT: `--frontend=${cluster.frontends[0]}`,
    };
    const text = `set -eo pipefail; umask 022; hearsay() { "$NODE" "$PROGRAM" "$@"; }; ${script}`;
    const [code, output] = await new Promise<[unknown, string]>((resolve) => {
      execFile('bash', ['-c', text], { cwd: folder, env }, (error, stdout, stderr) =>
        resolve([error?.code ?? 0, stdout + stderr]),
      );
    });
    expect(code, output).to.equal(status);
    expect(existsSync(join(folder, '-'))).to.equal(false);
    return output;
  }

  it('passes a backup through pipes', async () => {
    await shell('hearsay backup - $AT --json | tee piped | hearsay verify -');
    await shell('cat piped | hearsay restore - --data restored');
    await shell('hearsay backup /dev/stdout $AT >redirected; hearsay verify <(cat redirected)');
    await shell(
      'mkfifo fifo; hearsay backup fifo $AT & hearsay verify fifo; wait $!; test -p fifo',
    );
    await shell(
      'cat piped | hearsay export - --backup - >a.db; hearsay export b.db --backup piped; cmp a.db b.db',
    );
  });

  it('follows links, and keeps the mode of a replaced backup', async () => {
    await shell(
      'ln -s nightly latest; hearsay backup latest $AT; chmod 640 nightly; hearsay backup latest $AT',
    );
    expect(lstatSync(join(folder, 'latest')).isSymbolicLink()).to.equal(true);
    expect(statSync(join(folder, 'nightly')).mode & 0o777).to.equal(0o640);
    expect(await shell('f=$(mktemp ./tXXXXXX); hearsay backup $f $AT; ls -l $f')).to.include(
      '-rw-------',
    );
  });

  it('fails if the data do not arrive', async () => {
    expect(await shell('hearsay backup - $AT | true', 4)).to.include('EPIPE');
    expect(await shell('hearsay backup - $AT >&-', 4)).to.include('closed');
    expect(await shell('ulimit -f 8; hearsay backup - $AT >limited', 4)).to.include('EFBIG');
    await shell('hearsay backup - $AT >/dev/null');
  });

  it('passes a key through a pipe', async () => {
    expect(
      await shell('hearsay key make - | hearsay token make --user ann --token-key -'),
    ).to.match(/^eyJ/);
  });

  it('refuses a stream where only a file will do', async () => {
    await shell('hearsay export - --format csv $AT', 2);
    await shell('hearsay key add -', 2);
    await shell('hearsay client --token - $AT </dev/null', 2);
    expect(await shell('mkfifo zip; hearsay import zip --data imported', 2)).to.include(
      'is a stream',
    );
    await shell('hearsay token revoke --user ann --token-key <(hearsay key make -)', 2);
  });

  it('accepts a token with a line end, and never prints a broken one', async () => {
    await shell(`HEARSAY_TOKEN=$'eyJhbGciOiJI.SECRET.SECRET\\r\\n' hearsay status $AT`);
    expect(
      await shell('hearsay status $AT --token "Bearer eyJhbGciOiJI.SECRET.SECRET"', 2),
    ).not.to.include('SECRET');
  });

  it('does not fall back to a plain connection', async () => {
    expect(
      await shell(
        'touch ca.pem; hearsay query get key=a ${AT/ws:??/} --tls-ca ca.pem --timeout 500',
        3,
      ),
    ).to.include('wss://');
    expect(
      await shell(
        'hearsay frontend --name fe-9 --listen 127.0.0.1:0 --service kv --join wss:${AT#*ws:}',
        2,
      ),
    ).to.include('--tls-cert');
  });
});
