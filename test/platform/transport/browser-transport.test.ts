import { expect } from 'chai';
import { BrowserTransport } from '../../../src/platform/transport/browser.js';

describe('the transport of a browser', () => {
  for (const [address, always, byDefault, scheme] of [
    ['wss://a:1', false, false, 'wss'],
    ['a:1', false, true, 'wss'],
    ['a:1', false, false, 'ws'],
    ['ws://a:1', false, true, 'ws'],
    ['ws://a:1', true, false, 'wss'],
  ] as const) {
    it(`dials ${address} as ${scheme} with TLS ${JSON.stringify({ always, byDefault })}`, async () => {
      const open = (url: string): never => {
        throw new Error(url);
      };
      const dialled = await new BrowserTransport(open, { always, byDefault })
        .dial(address)
        .catch(String);
      expect(dialled).to.equal(`Error: ${scheme}://a:1`);
    });
  }
});
