import { expect } from 'chai';
import { HearsayError } from '../../src/base/errors.js';
import { ChangingAnswers } from '../../src/platform/runtime/changing-answers.js';
import { VirtualScheduler } from '../../lab/sim/hosts/virtual-scheduler.js';
import { passing } from '../sim/passing.js';

interface Answer {
  readonly value: unknown;
}

describe('answers that change', () => {
  let scheduler: VirtualScheduler;
  let state: unknown;
  let problem: HearsayError | null;
  let asked: number;
  let tookMs: number;
  const followers = new Set<() => void>();

  const wait = (ms: number): Promise<void> =>
    passing(scheduler, new Promise((resolve) => void scheduler.after(ms, resolve)));

  const change = (value: unknown): void => {
    state = value;
    for (const onMove of followers) onMove();
  };

  const watch = (): ChangingAnswers<Answer> =>
    new ChangingAnswers({
      scheduler,
      ask: async () => {
        asked++;
        await new Promise((resolve) => void scheduler.after(tookMs, resolve as () => void));
        if (problem !== null) throw problem;
        return { value: state };
      },
      follow: (onMove) => {
        followers.add(onMove);
        return () => void followers.delete(onMove);
      },
    });

  const valueOf = async (next: Promise<IteratorResult<Answer, undefined>>): Promise<unknown> =>
    (await passing(scheduler, next)).value?.value;

  beforeEach(() => {
    scheduler = new VirtualScheduler();
    followers.clear();
    [state, problem, asked, tookMs] = [1, null, 0, 1];
  });

  it('are told once each; while nothing moves nobody is asked', async () => {
    const answers = watch();
    expect(await valueOf(answers.next())).to.equal(1);
    const next = answers.next();
    change(1);
    await wait(60_000);
    expect(asked).to.equal(2);
    change({ a: 2 });
    expect(await valueOf(next)).to.deep.equal({ a: 2 });
  });

  it('are the newest ones for who takes them slowly', async () => {
    const answers = watch();
    await valueOf(answers.next());
    for (let value = 2; value <= 50; value++) {
      change(value);
      await wait(10);
    }
    expect(asked).to.equal(1);
    expect(await valueOf(answers.next())).to.equal(50);
  });

  it('are asked for no more often than is good for who answers', async () => {
    tookMs = 200;
    const answers = watch();
    let told = 0;
    const taking = (async () => {
      for await (const _ of answers) told++;
    })();
    for (let value = 0; value < 1000; value++) {
      change(value);
      await wait(10);
    }
    expect(told).to.be.within(8, 11);
    await answers.return();
    await passing(scheduler, taking);
    expect(followers.size).to.equal(0);
  });

  it('come again after a problem that passes, and end with an error that does not', async () => {
    const answers = watch();
    await valueOf(answers.next());
    problem = new HearsayError('UNAVAILABLE', 'nobody is there');
    const next = answers.next();
    change(2);
    await wait(3000);
    problem = null;
    expect(await valueOf(next)).to.equal(2);
    problem = new HearsayError('REFUSED', 'it is gone');
    change(3);
    const failed = await passing(scheduler, answers.next()).catch((error: unknown) => error);
    expect(failed).to.equal(problem);
    expect(await passing(scheduler, answers.next())).to.have.property('done', true);
  });

  it('fail at first as the query does, and end for who waits when they are let go', async () => {
    problem = new HearsayError('UNAVAILABLE', 'nobody is there');
    const failed = await passing(scheduler, watch().next()).catch((error: unknown) => error);
    expect(failed).to.equal(problem);
    problem = null;
    const answers = watch();
    await valueOf(answers.next());
    const next = answers.next();
    await answers.return();
    expect(await next).to.deep.equal({ done: true, value: undefined });
  });
});
