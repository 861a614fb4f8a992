import type { IncomingMessage } from 'node:http';
import { expect } from 'chai';
import { foreignPage, WebAccess } from '../../../src/platform/transport/listener/web-access.js';

/** Whether a page of `origin` may connect where the browser was told `host`. */
const mayConnect = (
  origin: string | undefined,
  host: string,
  localAddress = '127.0.0.1',
  listed: readonly string[] = [],
) => {
  const headers = origin === undefined ? { host } : { host, origin };
  const request = { headers, socket: { localAddress } } as unknown as IncomingMessage;
  return foreignPage(request, listed) === null;
};

describe('X-Forwarded-For', () => {
  const access = new WebAccess({ trustedProxies: ['10.0.0.0/8'] }, () => {});
  const clientOf = (forwarded: string, peer: string): string =>
    access.clientOf(
      { headers: { 'x-forwarded-for': forwarded } } as unknown as IncomingMessage,
      peer,
    );

  it('may have ports and brackets', () => {
    expect(clientOf('192.0.2.9:1, 192.0.2.1:50123, 10.0.0.2:443', '10.0.0.1')).to.equal(
      '192.0.2.1',
    );
    for (const hop of ['[2001:db8::1]:50123', '[2001:db8::1]', '2001:db8::1'])
      expect(clientOf(hop, '10.0.0.1'), hop).to.equal('2001:db8::1');
    expect(clientOf('192.0.2.9, 192.0.2:80', '10.0.0.1')).to.equal('10.0.0.1');
  });

  it('names the client only as far as trusted proxies wrote it', () => {
    expect(clientOf('192.0.2.9, 192.0.2.1, 10.0.0.2', '::ffff:10.0.0.1')).to.equal('192.0.2.1');
    expect(clientOf('192.0.2.9', '192.0.2.1')).to.equal('192.0.2.1');
    expect(clientOf('10.7.7.7, 10.0.0.2', '10.0.0.1')).to.equal('10.7.7.7');
    expect(clientOf('unknown', '10.0.0.1')).to.equal('10.0.0.1');
  });
});

describe('pages in a browser', () => {
  it('may connect to their own host, at any port, and what is no browser may always', () => {
    expect(mayConnect('http://127.0.0.1:7100', '127.0.0.1:7101')).to.equal(true);
    expect(mayConnect('http://localhost:5173', '127.0.0.1:7100')).to.equal(true);
    expect(mayConnect('http://[::1]:7100', '[::1]:7100', '::1')).to.equal(true);
    expect(mayConnect('http://shop.example', 'shop.example:7100', '10.0.0.1')).to.equal(true);
    expect(mayConnect(undefined, '127.0.0.1:7100')).to.equal(true);
  });

  it('may not connect from elsewhere, whatever name they give this machine', () => {
    expect(mayConnect('https://evil.example', '127.0.0.1:7100')).to.equal(false);
    expect(mayConnect('https://evil.example', 'shop.example:7100', '10.0.0.1')).to.equal(false);
    expect(mayConnect('http://evil.example:7100', 'evil.example:7100')).to.equal(false);
    expect(mayConnect('null', '127.0.0.1:7100')).to.equal(false);
  });

  it('may connect from a listed origin only with the same scheme, host and port', () => {
    const listed = ['https://app.example', 'http://dev.example:300'];
    const similar = [
      'https://app.example.test',
      'https://app.example:8443',
      'https://app.exam',
      'https://sub.app.example',
      'https://myapp.example',
      'http://app.example',
      'http://dev.example',
      'http://dev.example:3000',
    ];
    const admitted = [...listed, ...similar].filter((origin) =>
      mayConnect(origin, 'shop.example:7100', '10.0.0.1', listed),
    );
    expect(admitted).to.deep.equal(listed);
  });
});
