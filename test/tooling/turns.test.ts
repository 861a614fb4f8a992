import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect } from 'chai';

interface Turns {
  take(secondsLeft: number, work: () => Promise<void>): Promise<void>;
  admitOne(): void;
}

const SCRIPT = new URL('../../../scripts/testing/turns.mjs', import.meta.url).href;

describe("the test runner's turns", () => {
  it('start the longest job first, and a further file only for an idle core', async () => {
    const { Turns } = (await import(SCRIPT)) as { Turns: new (usual: number) => Turns };
    const turns = new Turns(1);
    const running = new Map<number, () => void>();
    for (const seconds of [1, 2, 4, 3])
      void turns.take(seconds, () => new Promise((end) => running.set(seconds, end)));
    const expectRunning = async (...seconds: number[]): Promise<void> => {
      await nextTurn();
      await nextTurn();
      expect([...running.keys()]).to.deep.equal(seconds);
    };
    const end = (seconds: number): void => {
      running.get(seconds)?.();
      running.delete(seconds);
    };

    await expectRunning(1);
    turns.admitOne();
    await expectRunning(1, 4);
    end(1);
    await expectRunning(4);
    end(4);
    await expectRunning(3);
  });
});
