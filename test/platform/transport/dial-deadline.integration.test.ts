/** The time limits of a dial, with a slow resolver. */

import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type LookupFunction } from 'node:net';
import { expect } from 'chai';
import { LIMITS } from '../../../src/base/limits.js';
import { DialDeadline } from '../../../src/platform/transport/dial-deadline.js';

const answerAfter =
  (delayMs: number): LookupFunction =>
  (_host, _options, done) =>
    void setTimeout(() => done(null, [{ address: '127.0.0.1', family: 4 }]), delayMs);

/** Resolves with the step that has missed its limit, or with null once the socket has connected. */
async function dial(lookupMs: number, lookup: LookupFunction): Promise<string | null> {
  const server = createServer((socket) => socket.destroy());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  const deadline = new DialDeadline({ dialMs: 300, lookupMs }, () => socket.destroy(), lookup);
  const socket = connect({ host: 'office.test', port, ...deadline.socketOptions });
  await new Promise((resolve) => socket.on('connect', resolve).on('close', resolve));
  deadline.cancel();
  socket.destroy();
  server.close();
  return deadline.missed;
}

describe('the deadline of a dial', () => {
  it('does not count the lookup of the name', async () => {
    expect(await dial(5000, answerAfter(400))).to.equal(null);
  });

  it('ends a lookup that never answers', async () => {
    expect(await dial(50, () => {})).to.equal('lookup');
  });

  it('gives each address more than the round trip of a satellite', () => {
    const deadline = new DialDeadline(LIMITS, () => {});
    deadline.cancel();
    expect(deadline.socketOptions.autoSelectFamilyAttemptTimeout).to.be.above(2 * 600);
  });
});
