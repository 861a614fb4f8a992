import { expect } from 'chai';
import type { Connection } from '../../../src/platform/ports/transport.js';
import { reportingDials } from '../../../src/platform/transport/dial-reports.js';

/** Dials once at each second, with that second's error code. Returns the log. */
async function logOf(
  outcomes: Readonly<Record<number, string | null>>,
  mayBeInternal = false,
): Promise<string[]> {
  const lines: string[] = [];
  let second = 0;
  const dial = async (): Promise<Connection> => {
    const code = outcomes[second];
    if (code === null) return {} as Connection;
    throw new Error(code, { cause: Object.assign(new Error(), { code }) });
  };
  const transport = reportingDials(
    { dial, listen: () => expect.fail() },
    { monotonicMs: () => second * 1000 },
    { say: (level, words) => lines.push(`${second} ${level} ${words}`) },
    () => mayBeInternal,
  );
  for (second of Object.keys(outcomes).map(Number)) await transport.dial('peer:1').catch(() => {});
  return lines;
}

describe('failed dials', () => {
  const refused = 'ECONNREFUSED';

  it('are not logged while a peer restarts', async () => {
    expect(await logOf({ 0: refused, 4: refused, 5: null, 9: refused })).to.deep.equal([]);
  });

  it('are logged once a minute, and so is their end', async () => {
    expect(
      await logOf({ 0: refused, 5: refused, 64: refused, 65: refused, 66: null }),
    ).to.deep.equal([
      '5 info cannot connect: ECONNREFUSED',
      '65 info cannot connect: ECONNREFUSED',
      '66 info has connected to peer:1',
    ]);
  });

  it('at an address that may be internal are logged only for a wrong certificate', async () => {
    const outcomes = { 0: 'EPROTO', 9: refused, 10: 'CERT_HAS_EXPIRED' };
    expect(await logOf(outcomes, true)).to.deep.equal(['10 warn CERT_HAS_EXPIRED']);
  });

  it('are logged at once if a certificate is the cause', async () => {
    expect(await logOf({ 0: 'CERTIFICATE_REJECTED', 1: 'CERTIFICATE_REJECTED' })).to.deep.equal([
      '0 warn CERTIFICATE_REJECTED',
    ]);
  });
});
