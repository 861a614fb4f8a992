import { generateKeyPairSync } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { makeAuthority, makeCertificate, type Pem } from '../../../lab/processes/certificates.js';
import { openTls, type TlsFiles } from '../../../src/platform/access/tls-files.js';

const NAMES = ['cert', 'key', 'ca'] as const;

describe('the TLS files of a running process', () => {
  let folder: string;
  let authority: Pem;
  let files: Required<TlsFiles>;
  let texts: Required<TlsFiles>;
  let warnings: string[];
  const open = () => openTls(files, (words) => warnings.push(words)).identity;

  beforeEach(async () => {
    folder = mkdtempSync(join(tmpdir(), 'hearsay-pem-'));
    files = { cert: join(folder, 'cert'), key: join(folder, 'key'), ca: join(folder, 'ca') };
    authority = await makeAuthority('test');
    const ca = `${(await makeAuthority('next')).cert}\n${authority.cert}`;
    texts = { ...(await makeCertificate(authority)), ca };
    for (const name of NAMES) writeFileSync(files[name], texts[name]);
    warnings = [];
  });

  afterEach(() => rmSync(folder, { recursive: true }));

  for (const name of NAMES) {
    it(`stay in force while the ${name} file is empty or half written`, () => {
      const identity = open();
      const lengths = [0, 100, texts[name].lastIndexOf('-----BEGIN') + 7, -100, -5];
      for (const length of lengths) {
        writeFileSync(files[name], texts[name].slice(0, length));
        expect(identity(), `${length}`).to.deep.equal(texts);
      }
      expect(warnings).to.have.length(lengths.length);
      expect(open).to.throw(`${files[name]} is incomplete`);
    });
  }

  it('change only when certificate and key belong together', async () => {
    const identity = open();
    const { privateKey } = generateKeyPairSync('ed25519');
    writeFileSync(files.key, privateKey.export({ type: 'pkcs8', format: 'pem' }));
    expect(identity()).to.deep.equal(texts);
    const renewed = await makeCertificate(authority);
    writeFileSync(files.key, renewed.key);
    expect(identity()).to.deep.equal(texts);
    writeFileSync(files.cert, renewed.cert);
    expect(identity()).to.deep.equal({ ...texts, ...renewed });
  });
});
