/** Finds the certificates that a process depends on, and warns before they expire. */

import { X509Certificate } from 'node:crypto';

const DAY_MS = 24 * 3_600_000;

const LONGEST_NOTICE_MS = 30 * DAY_MS;

/** Tools usually renew a certificate when a third of its lifetime is left, so a quarter means a missed renewal. */
const WARNING_SHARE = 1 / 4;

const PEM_CERTIFICATE = /-----BEGIN [A-Z0-9 ]*CERTIFICATE-----[^-]+-----END [^-]+-----/g;

/** A certificate of the process's own chain, or a trusted CA. */
export interface WatchedCertificate {
  readonly file: 'cert' | 'ca';
  /** The position among the certificates of its file, from 1. */
  readonly position: number;
  readonly subject: string;
  readonly fingerprint: string;
  readonly validFromMs: number;
  readonly expiresMs: number;
}

interface Entry extends WatchedCertificate {
  readonly x509: X509Certificate;
}

/**
 * Returns the process's whole chain and the trusted CAs behind that chain. Other CAs are left out, because a system's
 * list always has some that expire. If no trusted CA issued the chain, the CA that expires last stands for the file.
 */
export function watchedCertificates(pem: {
  readonly cert?: string;
  readonly ca?: string;
}): readonly WatchedCertificate[] {
  const chain = entriesOf('cert', pem.cert);
  // A renewed CA may be listed beside its older certificate.
  const trusted = entriesOf('ca', pem.ca).sort((one, other) => other.expiresMs - one.expiresMs);
  const needed = new Set(chain);
  // The loop also visits the issuers that it adds.
  for (const { x509 } of needed) {
    const issuer = trusted.find(
      (ca) => x509.checkIssued(ca.x509) && x509.verify(ca.x509.publicKey),
    );
    if (issuer !== undefined) needed.add(issuer);
  }
  return needed.size > chain.length ? [...needed] : [...chain, ...trusted.slice(0, 1)];
}

function entriesOf(file: Entry['file'], text = ''): Entry[] {
  return (text.match(PEM_CERTIFICATE) ?? []).flatMap((block, index) => {
    const x509 = parseCertificate(block);
    if (x509 === null) return [];
    return {
      ...{ file, position: index + 1, x509, fingerprint: x509.fingerprint256 },
      // Node.js returns undefined for an empty subject.
      subject: (x509.subject ?? 'no subject').replaceAll('\n', ', '),
      validFromMs: Date.parse(x509.validFrom),
      expiresMs: Date.parse(x509.validTo),
    };
  });
}

/** Returns null for a damaged certificate, which Node.js also accepts in a CA file. */
function parseCertificate(block: string): X509Certificate | null {
  try {
    return new X509Certificate(block);
  } catch {
    return null;
  }
}

/** True from the first warning on, also after the expiry. */
export function isRenewalDue(
  { validFromMs, expiresMs }: WatchedCertificate,
  nowMs: number,
): boolean {
  const noticeMs = Math.min(LONGEST_NOTICE_MS, (expiresMs - validFromMs) * WARNING_SHARE);
  return nowMs >= expiresMs - noticeMs;
}

/** Logs each certificate that is invalid or due for renewal, and repeats the warning daily. */
export class ExpiryWarnings {
  readonly #paths: { readonly cert?: string; readonly ca?: string };
  readonly #warn: (words: string) => void;
  /** When each current warning was last logged. */
  #loggedMs = new Map<string, number>();

  constructor(
    paths: { readonly cert?: string; readonly ca?: string },
    warn: (words: string) => void,
  ) {
    this.#paths = paths;
    this.#warn = warn;
  }

  check(certificates: readonly WatchedCertificate[], nowMs: number): void {
    const current = new Map<string, number>();
    for (const certificate of certificates) {
      const problem = describeValidity(certificate, nowMs);
      if (problem === null) continue;
      const { file, subject, fingerprint } = certificate;
      const key = `${file} ${fingerprint} ${problem}`;
      const loggedMs = this.#loggedMs.get(key) ?? Number.NEGATIVE_INFINITY;
      const isRepeated = nowMs - loggedMs < DAY_MS;
      current.set(key, isRepeated ? loggedMs : nowMs);
      if (isRepeated) continue;
      const noun = file === 'ca' ? 'CA certificate' : 'certificate';
      this.#warn(`the ${noun} ${this.#paths[file]} ${problem} (${subject})`);
    }
    this.#loggedMs = current;
  }
}

function describeValidity(certificate: WatchedCertificate, nowMs: number): string | null {
  const { validFromMs, expiresMs } = certificate;
  if (nowMs > expiresMs)
    return `expired at ${isoTime(expiresMs)}, so new connections fail: renew it`;
  if (nowMs < validFromMs) return `is not valid before ${isoTime(validFromMs)}: check the clocks`;
  if (!isRenewalDue(certificate, nowMs)) return null;
  return `expires at ${isoTime(expiresMs)}: renew it before then; no restart is needed`;
}

const isoTime = (ms: number): string => new Date(ms).toISOString();
