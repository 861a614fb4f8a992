/** A mock identity provider with one key. */

import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { exportJWK, generateKeyPair, SignJWT } from 'jose';

export async function startProvider() {
  const { publicKey, privateKey } = await generateKeyPair('ES256');
  const keys = JSON.stringify({ keys: [await exportJWK(publicKey)] });
  const server = createServer((_, response) => response.end(keys));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const jwks = `http://127.0.0.1:${(server.address() as AddressInfo).port}/keys`;
  const options = { jwks, issuer: 'mock', audience: 'till' };
  return {
    options,
    flags: Object.entries(options).flatMap(([name, value]) => [`--token-${name}`, value]),
    /** The verification reads the machine's own clock, so the token must outlast the fixture. */
    tokenOf: (sub: string): Promise<string> =>
      new SignJWT({ sub, iss: options.issuer, aud: options.audience })
        .setProtectedHeader({ alg: 'ES256' })
        .setExpirationTime('100y')
        .sign(privateKey),
    [Symbol.asyncDispose]: () => server[Symbol.asyncDispose](),
  };
}
