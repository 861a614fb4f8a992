import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { makeAuthority, makeCertificate, type Pem } from '../../../lab/processes/certificates.js';
import {
  isRenewalDue,
  watchedCertificates,
} from '../../../src/platform/access/certificate-expiry.js';
import { type OpenTls, openTls } from '../../../src/platform/access/tls-files.js';

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;
const START_MS = Date.parse('2030-01-01T00:00:00Z');

const day = (n: number): Date => new Date(START_MS + n * DAY_MS);

/** Returns a CA that is valid from day 0. */
const authorityUntil = (name: string, lastDay: number, ca?: Pem): Promise<Pem> =>
  makeAuthority(name, { notBeforeDate: day(0), notAfterDate: day(lastDay), ...(ca && { ca }) });

const fileOf = (...pems: readonly Pem[]): string => pems.map(({ cert }) => cert).join('\n');

describe('the expiry of certificates', () => {
  let root: Pem;
  let folder: string;
  let nowMs: number;
  let warnings: string[];

  before(async () => {
    root = await authorityUntil('root', 3650);
  });

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'hearsay-expiry-'));
    nowMs = START_MS;
    warnings = [];
  });

  afterEach(() => rmSync(folder, { recursive: true }));

  function write(name: string, ...pems: readonly Pem[]): string {
    writeFileSync(join(folder, name), fileOf(...pems));
    return join(folder, name);
  }

  function open(chain: readonly Pem[], trusted: readonly Pem[]): OpenTls {
    const files = { cert: write('own.pem', ...chain), ca: write('ca.pem', ...trusted) };
    const warn = (words: string) => warnings.push(words.replace(join(folder, '/'), ''));
    return openTls(files, warn, () => nowMs);
  }

  /** Returns the warnings that are new on that day. */
  function warningsOn(n: number, tls: OpenTls): string[] {
    nowMs = day(n).getTime();
    tls.identity();
    return warnings.splice(0);
  }

  for (const [lifetimeMs, noticeMs] of [
    [HOUR_MS, HOUR_MS / 4],
    [DAY_MS, 6 * HOUR_MS],
    [90 * DAY_MS, 22.5 * DAY_MS],
    [3650 * DAY_MS, 30 * DAY_MS],
  ] as const) {
    it(`is announced ${noticeMs / HOUR_MS} h ahead for a lifetime of ${lifetimeMs / HOUR_MS} h`, async () => {
      const { cert } = await authorityUntil('own', lifetimeMs / DAY_MS);
      const dueMs = START_MS + lifetimeMs - noticeMs;
      const dueAround = watchedCertificates({ cert }).flatMap((own) =>
        [dueMs - 1, dueMs, dueMs + lifetimeMs].map((atMs) => isRenewalDue(own, atMs)),
      );
      expect(dueAround).to.deep.equal([false, true, true]);
    });
  }

  it('is logged daily, at once when it happens, and not after a renewal', async () => {
    const tls = open([await authorityUntil('own', 365, root)], [root]);
    const soon =
      'the certificate own.pem expires at 2031-01-01T00:00:00.000Z: renew it before then; no restart is needed (CN=own)';
    expect(warningsOn(334, tls)).to.deep.equal([]);
    expect(warningsOn(335, tls)).to.deep.equal([soon]);
    expect(warningsOn(335.9, tls)).to.deep.equal([]);
    expect(warningsOn(336, tls)).to.deep.equal([soon]);
    expect(warningsOn(364.9, tls)).to.deep.equal([soon]);
    expect(warningsOn(365.1, tls).join()).to.match(/^the certificate own.pem expired at 2031/);
    write('own.pem', await makeCertificate(root, 'own', day(367.5)));
    expect(warningsOn(367, tls)).to.deep.equal([]);
    expect(tls.certificates()[0]).to.include({ expiresMs: +day(367.5), isRenewalDue: false });
    expect(warningsOn(367.3, tls).join()).to.match(/expires at 2031-01-03T12/);
    expect(tls.certificates().map((each) => each.isRenewalDue)).to.deep.equal([true, false]);
  });

  it('is logged at the start, as is a certificate that is not valid yet', async () => {
    open([await makeCertificate(root, 'own', day(0.1))], [root]);
    expect(warnings.splice(0).join()).to.match(/own.pem expires at/);
    open([await makeCertificate(root, 'own', day(2))], [root]);
    expect(warnings.join()).to.match(/own.pem is not valid before .* check the clocks/);
  });

  it('covers an intermediate in either file, and the root behind it', async () => {
    const middle = await authorityUntil('middle', 200, root);
    const own = await authorityUntil('own', 4000, middle);
    expect(warningsOn(190, open([own, middle], [root])).join()).to.match(
      /^the certificate own.pem expires .* \(CN=middle\)$/,
    );
    expect(
      warningsOn(3640, open([own], [root, middle])).map((line) => line.replace(/ at .* /, ' ')),
    ).to.deep.equal([
      'the CA certificate ca.pem expires (CN=middle)',
      'the CA certificate ca.pem expired (CN=middle)',
      'the CA certificate ca.pem expires (CN=root)',
    ]);
  });

  it('ignores trusted CAs that did not issue the chain, even under the same name', async () => {
    const others = [await authorityUntil('old', 1), await authorityUntil('root', 5000)];
    const tls = open([await authorityUntil('own', 365, root)], [...others, root]);
    expect(warningsOn(100, tls)).to.deep.equal([]);
    expect(tls.certificates().map(({ file, position }) => `${file} ${position}`)).to.deep.equal([
      'cert 1',
      'ca 3',
    ]);
  });

  it('covers the CA that expires last if none issued the chain, also after a reload', async () => {
    const [early, late] = [await authorityUntil('early', 50), await authorityUntil('late', 300)];
    const tls = open([await authorityUntil('own', 365, root)], [early, late]);
    expect(warningsOn(45, tls)).to.deep.equal([]);
    write('ca.pem', early);
    expect(warningsOn(45, tls).join()).to.match(/^the CA certificate ca.pem expires .*CN=early/);
  });

  it('skips a damaged certificate in the CA file', () => {
    const damaged = '-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n';
    const watched = watchedCertificates({ ca: `${root.cert}\n${damaged}` });
    expect(watched.map(({ subject }) => subject)).to.deep.equal(['CN=root']);
  });
});
