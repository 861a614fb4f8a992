import { expect } from 'chai';
import { expired } from '../../src/platform/access/tokens.js';
import type { CachingTokenSource } from '../../src/client/api.js';
import { Login, logIn } from '../../src/client/login.js';
import { RealScheduler } from '../../src/platform/runtime/system.js';

describe('a token function', () => {
  let nowMs = 0;
  const scheduler = Object.assign(new RealScheduler(), { monotonicMs: () => nowMs });

  function connected(nextToken: CachingTokenSource) {
    const refusals: string[] = [];
    const login = new Login({
      ...{ scheduler, token: 'cached', nextToken, timeoutMs: 1000 },
      ...{ renew: () => {}, onDelay: () => {}, onRefused: (why) => refusals.push(why) },
    });
    login.present();
    login.onAccepted();
    return { login, refusals };
  }

  it('is forced to refresh once it has repeated a token that is about to expire', async () => {
    const hints: boolean[] = [];
    const { login } = connected(({ forceRefresh }) => {
      hints.push(forceRefresh);
      return forceRefresh ? 'new' : 'cached';
    });
    for (let notice = 0; notice < 3; notice++) await login.refresh();
    expect(hints).to.deep.equal([false, true, false]);
  });

  it('may repeat an expired token for a minute', async () => {
    const { login, refusals } = connected(() => 'cached');
    const startMs = nowMs;
    for (; refusals.length === 0 && nowMs < startMs + 600_000; nowMs += 1000) {
      login.onRejected({ why: expired().message, address: 'fe-1', frontends: 1 });
      await new Promise(setImmediate);
      login.present();
    }
    expect(nowMs - startMs).to.equal(61_000);
  });

  it('keeps the default value of its parameter', async () => {
    const { token } = await logIn({ token: (audience: string = 'till') => audience }, scheduler);
    expect(token).to.equal('till');
  });
});
