/** An update repeats a compacted id with a later stamp (rule A6). */

import { expect } from 'chai';
import { TappedTransport } from '../../../lab/sim/hosts/tapped-transport.js';
import type { HearsayError } from '../../../src/base/errors.js';
import type { Message } from '../../../src/wire/messages.js';
import { startWorld } from '../world.js';

const ONE = { key: 'sold', amount: 1 };

/** Lets a session send its second update under its first id. Returns the outcome, and the count afterwards. */
async function repeatId(sender: { isStored?: true }) {
  const change = (message: Message): Message => {
    const isSecond =
      message.kind === 'client-update' && message.n === 2 && message.args['key'] === ONE.key;
    return isSecond ? { ...message, n: 1, answered: 0, ...sender } : message;
  };
  const world = await startWorld({
    replicas: 2,
    frontends: 1,
    snapshotEvery: 5,
    wrapTransport: (host, transport) =>
      host.startsWith('client') ? transport : new TappedTransport(transport, { change }),
  });
  const [till, other] = [world.newClient([]).client, world.newClient([]).client];
  await world.until(till.update('add', ONE));
  for (let count = 0; count < 20; count++) {
    await world.until(other.update('add', { ...ONE, key: 'other' }));
    // A replica that is still saving would skip a snapshot.
    await world.run(200);
  }
  await world.until(
    world.becomes('compaction', 60_000, () =>
      world.replicas.every(({ driver }) => Number(driver?.figures.logRecords) <= 10),
    ),
  );
  const outcome = await world.until(
    till.update('add', ONE).then(
      () => 'acknowledged',
      ({ code }: HearsayError) => code,
    ),
  );
  const { value } = await world.until(other.query('count', { key: ONE.key }));
  await world.close();
  return [outcome, value];
}

describe('a compacted id with a later stamp', function () {
  this.timeout(60_000);

  it('is INVALID from a client that has resumed', async () => {
    expect(await repeatId({})).to.deep.equal(['INVALID', 1]);
  });

  it('is acknowledged for a store', async () => {
    expect(await repeatId({ isStored: true })).to.deep.equal(['acknowledged', 1]);
  });
});
