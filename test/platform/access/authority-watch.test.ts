import { expect } from 'chai';
import { checkingAuthorities } from '../../../src/platform/access/credential-check.js';
import { MemoryWorld } from '../transport/memory-world.js';

const pem = (name: string): string =>
  `-----BEGIN CERTIFICATE-----\n${name}\n-----END CERTIFICATE-----\n`;

describe('a TLS connection', () => {
  for (const side of ['server', 'client'] as const) {
    it(`ends when the ${side} removes an authority, but not when it adds one`, async () => {
      const world = new MemoryWorld();
      const cas = { server: pem('old'), client: pem('old') };
      const transport = (host: typeof side) =>
        checkingAuthorities(
          world.network.transport(host),
          { identity: () => ({ ca: cas[host] }), isMutual: true },
          world.scheduler,
        );
      await transport('server').listen({
        address: 'server:1',
        onConnection: (each) => each.accepted(),
      });
      let isOpen = false;
      void transport('client')
        .dial('server:1')
        .then((connection) => {
          isOpen = true;
          connection.onClose = () => (isOpen = false);
        });
      await world.until(() => isOpen, 'a connection');
      for (const [ca, stays] of [
        [pem('new') + pem('old'), true],
        ['', true],
        [pem('new'), false],
      ] as const) {
        cas[side] = ca;
        await world.passMs(1100);
        expect(isOpen, ca).to.equal(stays);
      }
    });
  }
});
