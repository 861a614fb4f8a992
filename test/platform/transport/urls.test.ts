import { expect } from 'chai';
import { HearsayError } from '../../../src/base/errors.js';
import { readValues } from '../../../src/platform/flags/options.js';
import { FRONTEND_FLAGS, REPLICA_FLAGS } from '../../../src/server/flags.js';
import { parseDialled, webSocketUrl } from '../../../src/platform/transport/address.js';

describe('URLs that users give', () => {
  it('name a front end with default ports and sub-paths', () => {
    for (const [url, ...expected] of [
      ['HTTPS://Api.example', 'api.example', 443, ''],
      ['http://api.example/', 'api.example', 80, ''],
      ['wss://api.example/a/b/', 'api.example', 443, '/a/b/'],
      ['https://[::1]:8443/db', '::1', 8443, '/db/'],
    ] as const) {
      expect(Object.values(parseDialled(webSocketUrl(url)) ?? {})).to.deep.equal(expected);
    }
    for (const url of [
      'https://',
      'https://a:70000',
      'https://ann:pw@a',
      'https://a/?b',
      'http://a,b',
    ]) {
      expect(() => webSocketUrl(url), url).to.throw(HearsayError, 'such as https://');
    }
  });

  const { allowOrigins, trustedProxies } = FRONTEND_FLAGS;
  for (const [name, good, bad] of [
    [
      '--allow-origin',
      'https://a.example/ http://a:5173,tauri://localhost',
      '* null a.example https://*.a https://a/b',
    ],
    [
      '--trust-proxy',
      '10.0.0.1,10.0.0.0/8 fd00::/64',
      'proxy 10.0.0.256 010.0.0.1 10.0.0.0/33 abc ::/129',
    ],
    [
      '--state',
      'postgres://u@/d?host=/run postgresql://a:1,[::1]:2/d',
      'postgres://a:b/d postgres://a:1,b:c',
    ],
  ] as const) {
    it(`are checked in ${name}`, () => {
      const flags = { allowOrigins, trustedProxies, state: REPLICA_FLAGS.state };
      const reading = (text: string) => () => readValues(flags, new Map([[name, [text]]]));
      for (const text of good.split(' ')) expect(reading(text), text).not.to.throw();
      for (const text of bad.split(' ')) expect(reading(text), text).to.throw(`${name} must be`);
    });
  }
});
