import { expect } from 'chai';
import type { ClusterStatus, Disturbed } from '../../../../src/client/api.js';
import { outageOf, Rescue } from '../../../../src/tools/shop/rescue.js';

const statusWithout = (...silent: string[]): ClusterStatus =>
  ({
    members: ['rm-1', 'rm-2', 'rm-3'].map((name) => ({
      name,
      status: { value: silent.includes(name) ? 'UNREACHABLE' : 'ACTIVE' },
    })),
  }) as unknown as ClusterStatus;

const stopped = (...names: string[]): Disturbed => ({
  held: Object.fromEntries(names.map((name) => [name, 'stop'])),
  silent: [],
  cutOff: [],
});

describe("the shop's rescue", () => {
  it('offers nothing while a majority lives, or a silent replica may still run', () => {
    expect(outageOf(statusWithout('rm-1'), stopped('rm-1'))).to.equal(null);
    expect(outageOf(statusWithout('rm-1', 'rm-2'), stopped('rm-1'))).to.equal(null);
  });

  for (const hasReturned of [false, true]) {
    it(
      hasReturned ? 'gives up no replica that has returned' : 'recovers only after its warning',
      async () => {
        let dead = ['rm-1', 'rm-2'];
        const losses: (readonly string[])[] = [];
        let onOffer = (): void => {};
        const rescue = new Rescue(
          {
            control: async () => stopped(...dead),
            status: async () => statusWithout(...dead),
            recover: async ({ lost }) => ({ epoch: losses.push(lost), message: '' }),
          },
          () => onOffer(),
        );
        const stop = rescue.start();
        await new Promise<void>((resolve) => {
          onOffer = resolve;
        });
        stop();
        await rescue.choose('confirm');
        expect(losses).to.deep.equal([]);
        await rescue.choose('continue');
        if (hasReturned) dead = ['rm-1'];
        await rescue.choose('confirm');
        expect(losses).to.deep.equal(hasReturned ? [] : [dead]);
      },
    );
  }
});
