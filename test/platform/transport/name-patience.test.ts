import { expect } from 'chai';
import { retryWhileDnsFails } from '../../../src/platform/transport/listener/ws-listener.js';

const failure = (code: string): Error => Object.assign(new Error(code), { code });

describe('patience with the DNS', () => {
  const told: string[] = [];
  const patience = { pauseMs: 0, attempts: 3, onWait: (code: string) => void told.push(code) };
  let outcomes: (string | null)[];
  const act = async (): Promise<void> => {
    const code = outcomes.shift();
    if (typeof code === 'string') throw failure(code);
  };

  const ends = (codes: (string | null)[]): Promise<string> => {
    outcomes = codes;
    told.length = 0;
    return retryWhileDnsFails(act, patience).then(
      () => 'done',
      ({ code }: { code: string }) => code,
    );
  };

  it('tries again while there is no answer, and says so once', async () => {
    expect(await ends(['EAI_AGAIN', 'EAI_AGAIN', null])).to.equal('done');
    expect(told).to.deep.equal(['EAI_AGAIN']);
  });

  it('gives up after the last attempt', async () => {
    expect(await ends(['EAI_AGAIN', 'EAI_AGAIN', 'EAI_AGAIN', null])).to.equal('EAI_AGAIN');
    expect(outcomes).to.deep.equal([null]);
  });

  it('does not wait where the answer is that there is no such name', async () => {
    expect(await ends(['ENOTFOUND', null])).to.equal('ENOTFOUND');
    expect(told).to.deep.equal([]);
  });
});
