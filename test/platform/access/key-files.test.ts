import { chmodSync, mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { type networkInterfaces, tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { openKeys, placeToListen } from '../../../src/platform/access/key-files.js';
import { drawSecret, KEYS_MAX, readKeys } from '../../../src/platform/access/shared-keys.js';
import { outputOf, refusalOf } from '../../tools/cli/command-line.js';
import { SAVED_FORMS } from './saved-forms.js';

type Interfaces = ReturnType<typeof networkInterfaces>;

const at = (address: string, internal: boolean) => [
  { address, internal, family: 'IPv4' as const, netmask: '', mac: '', cidr: null },
];
const ALONE: Interfaces = { lo: at('127.0.0.1', true) };
const NETWORKED: Interfaces = { ...ALONE, eth0: at('10.0.0.1', false) };

describe('a process', () => {
  const start = (listen: string, more = {}, interfaces: Interfaces = NETWORKED) =>
    placeToListen({ listen, clusterKey: null, insecure: false, ...more }, () => interfaces);

  it('needs no cluster key where only this machine reaches it', () => {
    for (const host of ['127.0.0.1', '127.0.0.2', 'localhost', '[::1]']) start(`${host}:7200`);
  });

  it('needs one everywhere else, and says both ways out', () => {
    for (const host of ['0.0.0.0', '[::]', '10.0.0.1', '[fd00::1]', '128.0.0.1', 'rm-1', '127.a']) {
      expect(() => start(`${host}:7200`), host).to.throw(
        /has no cluster key: give it --cluster-key FILE .*, or --insecure to/,
      );
      start(`${host}:7200`, { clusterKey: 'FILE' });
      start(`${host}:7200`, { insecure: true });
    }
  });
});

describe('a process on a machine without a network', () => {
  it('listens on 127.0.0.1 alone, also once there is one', () => {
    const exposure = { listen: '0.0.0.0:7200', clusterKey: null, insecure: false };
    expect(placeToListen(exposure, () => ALONE)).to.equal('127.0.0.1:7200');
    expect(() => placeToListen({ ...exposure, listen: '10.0.0.1:7200' }, () => ALONE)).to.throw(
      /cluster key/,
    );
  });
});

describe('a process that may not list the network interfaces', () => {
  it('starts with a key, and asks for a key otherwise', () => {
    const forbidden = () => expect.fail('system error 97');
    const exposure = { listen: '0.0.0.0:7200', clusterKey: 'FILE', insecure: false };
    expect(placeToListen(exposure, forbidden)).to.equal('0.0.0.0:7200');
    expect(() => placeToListen({ ...exposure, clusterKey: null }, forbidden)).to.throw(
      /no cluster key/,
    );
  });
});

describe('a key file', () => {
  let folder: string;
  let file: string;
  let told: string[];
  const run = async (action: 'make' | 'add') => told.push(await outputOf(['key', action, file]));
  const open = () => openKeys(file, (words) => told.push(words));

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'hearsay-key-'));
    file = join(folder, 'cluster.key');
    told = [];
  });

  afterEach(() => rmSync(folder, { recursive: true, force: true }));

  it('is made by one command, for its owner alone, and named without its secret', async () => {
    await run('make');
    const [key] = open()();
    expect(told.join()).to.include(key?.id).and.not.include(key?.secret);
    if (process.platform !== 'win32') expect(statSync(file).mode & 0o777).to.equal(0o600);
    expect(await refusalOf(run('make'), 'REFUSED')).to.match(/already exists: "hearsay key add"/);
  });

  it('changes what a running process knows, and a damaged one does not', async () => {
    await run('make');
    const keys = open();
    const [old] = keys();
    await run('add');
    expect(keys()).to.have.length(2);
    expect(keys()[0]).to.deep.equal(old);
    const [, young] = keys();
    writeFileSync(file, 'no secret\n');
    told = [];
    expect([keys(), keys()]).to.deep.equal([
      [old, young],
      [old, young],
    ]);
    expect(told).to.have.length(1);
    expect(told[0]).to.match(/keeping the previous contents: key 1 in .* must be 32/);
    writeFileSync(file, `${young?.secret}\n`);
    expect(keys()).to.deep.equal([young]);
    rmSync(file);
    expect(keys()).to.deep.equal([young]);
  });

  it('keeps its key at every byte of a slow copy', () => {
    const text = `${drawSecret()}\n`;
    writeFileSync(file, text);
    const keys = open();
    const before = keys();
    for (let length = 0; length <= text.length; length++) {
      writeFileSync(file, text.slice(0, length));
      expect(keys(), `${length} bytes`).to.deep.equal(before);
    }
  });

  for (const [form, save] of Object.entries(SAVED_FORMS)) {
    it(`is read as ${form}, at every byte of a copy, and takes another key`, async () => {
      const secret = drawSecret();
      const bytes = save(`# Schlüssel\n${secret}\n`);
      writeFileSync(file, bytes);
      const keys = open();
      for (let length = 0; length <= bytes.length; length++) {
        writeFileSync(file, bytes.subarray(0, length));
        expect(
          keys().map((key) => key.secret),
          `${length} bytes`,
        ).to.deep.equal([secret]);
      }
      await run('add');
      expect(keys()).to.have.length(2);
      expect(keys()[0]?.secret).to.equal(secret);
    });
  }

  it('is read once its permissions are repaired', function () {
    if (process.seteuid === undefined) return this.skip();
    const [old, renewed] = [drawSecret(), drawSecret()];
    writeFileSync(file, old);
    const keys = open();
    writeFileSync(file, `${renewed}\n`);
    chmodSync(folder, 0o755);
    chmodSync(file, 0);
    // Permissions do not bind root.
    const isRoot = process.geteuid?.() === 0;
    if (isRoot) process.seteuid(65_534);
    try {
      expect([keys()[0]?.secret, keys()[0]?.secret]).to.deep.equal([old, old]);
    } finally {
      if (isRoot) process.seteuid(0);
    }
    expect(told).to.have.length(1);
    chmodSync(file, 0o600);
    expect(keys()[0]?.secret).to.equal(renewed);
  });

  it('has keys that cannot be guessed, and not too many', async () => {
    const full = Array.from({ length: KEYS_MAX }, drawSecret).join('\n');
    expect(readKeys(`# two\r\n\r\n${full}`, 'F')).to.have.length(KEYS_MAX);
    writeFileSync(file, full);
    expect(await refusalOf(run('add'))).to.match(/8 at most are read: remove old keys/);
    expect(() => readKeys('\n# none\n', 'F')).to.throw(/^F has no key: make one with/);
    for (const weak of ['secret', 'correct horse battery staple and so on']) {
      expect(() => readKeys(weak, 'F'), weak).to.throw(/key 1 in F must be 32/);
    }
  });

  it('that is not there is named, with the command that makes one', () => {
    expect(open).to.throw(/cluster.key cannot be read .*"hearsay key make FILE" makes one/);
  });
});
