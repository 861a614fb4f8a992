import { inspect } from 'node:util';
import { expect } from 'chai';
import { openKeys } from '../../../src/platform/access/key-files.js';
import { openTls } from '../../../src/platform/access/tls-files.js';
import { withoutSecrets } from '../../../src/base/text/secrets.js';
import { readPlace } from '../../../src/platform/discovery/place.js';
import { show } from '../../../src/base/text/phrases.js';

describe('secrets in messages', () => {
  const expectHidden = (fail: () => unknown): void => {
    expect(fail)
      .to.throw()
      .that.satisfies((error: unknown) => !inspect(error).includes('SECRET'));
  };

  it('hides passwords and tokens in a repeated value', () => {
    for (const value of [
      'postgress://ann:SECRET@db/state',
      'postgres://ann:SECRET/@ #SECRET@db/state',
      `postgres://ann:${'SECRET'.repeat(20)}@db`,
      'host=db password=SECRET',
      'Bearer eyJhbGciOiJI.SECRET.SECRET',
    ])
      expect(show(value)).not.to.include('SECRET');
  });

  it('hides the password of a mistyped discovery address', () => {
    for (const place of [
      'etcd://ann:SECRET@SECRET@host/p',
      'etcd://ann:SECRET/x@host:1/p',
      'ws://ann:SECRET@host:1',
      'ann:SECRET@host:1',
      'etcd://ann@host:1?password=SECRET',
    ])
      expectHidden(() => readPlace('--discover', place));
  });

  it('hides a key that was given in place of its file', () => {
    expectHidden(() => openKeys('SECRET'.repeat(7), () => {}));
    expectHidden(() => openTls({ key: '-----BEGIN PRIVATE KEY-----\nSECRET\n' }, () => {}));
    expect(() => openKeys('missing.key', () => {})).to.throw('missing.key');
  });

  it('leaves ordinary addresses as they are', () => {
    for (const text of [
      'postgres://user@host:5432/db',
      'ws://host:7100: ann@example.org was revoked',
    ])
      expect(withoutSecrets(text)).to.equal(text);
  });
});
