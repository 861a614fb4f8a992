import { expect } from 'chai';
import {
  BrowserTransport,
  type BrowserWebSocket,
} from '../../../src/platform/transport/browser.js';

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

  it('closes once, although the closing handshake ends only much later', async () => {
    const socket = Object.assign(new EventTarget(), { close() {} });
    const open = () => socket as unknown as BrowserWebSocket;
    const dialled = new BrowserTransport(open, { always: false, byDefault: false }).dial('a:1');
    socket.dispatchEvent(new Event('open'));
    const connection = await dialled;
    const ends: (string | null)[] = [];
    await new Promise((resolve) => {
      connection.onClose = (error) => resolve(ends.push(error));
      connection.close({ kind: 'normal', message: 'done' });
    });
    socket.dispatchEvent(Object.assign(new Event('close'), { code: 1006, reason: '' }));
    expect(ends).to.deep.equal([null]);
  });
});
