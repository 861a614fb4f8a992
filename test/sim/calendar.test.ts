/** Sites that restart every night, for weeks (rules D10, D11, K). `DAYS=90 BRANCHES=20 SEED=7` plays a longer or another season. */

import { expect } from 'chai';
import { Calendar } from '../../lab/sim/calendar/calendar.js';
import { MISHAPS, Mishaps } from '../../lab/sim/calendar/mishaps.js';
import { shopService } from '../../lab/sim/calendar/shop-service.js';
import type { WorldInit } from '../../lab/sim/world.js';
import { World } from '../world/world.js';

const DAYS = Number(process.env['DAYS'] ?? 6);
const BRANCHES = Number(process.env['BRANCHES'] ?? 4);
const SEED = Number(process.env['SEED'] ?? 1);

let world: World;

async function chain(replicas: number, init: Partial<WorldInit> = {}): Promise<Calendar> {
  const sites = { replicas, frontends: 0, serves: true, trace: false };
  world = new World({ seed: SEED, service: shopService(1), ...sites, ...init });
  await world.start();
  return new Calendar(world);
}

const inTurns = (day: number): string[] => [day % 2 === 0 ? 'rm-2' : 'rm-3'];

describe('sites that restart every night', function () {
  this.timeout(DAYS * 30_000);
  afterEach(() => world.close());

  it('count every sale once, while two of six are away for a third of the time, across an upgrade', async () => {
    const calendar = await chain(6);
    const away = ['rm-5', 'rm-6'];
    const upgraded = shopService(2);
    const versions = (): unknown[] =>
      world.replicas.map(({ driver }) => driver?.report(false)['serviceVersion']);
    let versionsWhileAway: unknown[] = [];
    for (let day = 0; day < DAYS; day++) {
      const isAway = Math.floor((3 * day) / DAYS) === 1;
      for (const site of world.replicas) {
        if (day > DAYS * (away.includes(site.name) ? 0.75 : 0.4)) site.service = upgraded;
      }
      await calendar.play(isAway ? { cutOff: away } : { closed: inTurns(day) });
      if (isAway) versionsWhileAway = versions();
    }
    expect(versionsWhileAway).to.deep.equal([2, 2, 2, 2, 1, 1]);
    expect(calendar.origins.at(-1), calendar.origins.join()).to.be.at.most(3 * 6);
    expect(await calendar.audit()).to.deep.equal([]);
    expect(versions()).to.deep.equal([2, 2, 2, 2, 2, 2]);
  });

  it('count every sale of a branch once, while three are closed or cut off for a third of the time', async () => {
    const calendar = await chain(3, { branches: BRANCHES, snapshotEvery: 20 });
    const upgraded = shopService(2);
    for (let day = 0; day < DAYS; day++) {
      const isAway = Math.floor((3 * day) / DAYS) === 1;
      for (const site of world.sites) {
        if (day > DAYS * (['br-2', 'br-3'].includes(site.name) ? 0.75 : 0.4))
          site.service = upgraded;
      }
      await calendar.play({
        afternoonMs: 12_000,
        ...(isAway && { closed: ['br-1'], cutOff: ['br-2', 'br-3'] }),
      });
    }
    const { origins, logRecords } = calendar;
    const { length } = world.sites;
    // Only a branch that is cut off collects the origins of its own starts.
    expect(Math.max(...origins), origins.join()).to.be.at.most(2 * length + DAYS);
    expect(origins.at(-1), origins.join()).to.be.at.most(2 * length);
    expect(logRecords.at(-1), logRecords.join()).to.be.at.most(8 * length);
    expect(await calendar.audit()).to.deep.equal([]);
  });

  it('count every sale once that a disk can still read, through damage, copies and restores', async () => {
    const calendar = await chain(SEED % 2 === 0 ? 1 : 3, { branches: BRANCHES, snapshotEvery: 20 });
    const mishaps = new Mishaps(world, calendar);
    const isSeason = DAYS >= 60;
    const turn = MISHAPS.map((_, index) => MISHAPS[(index + SEED) % MISHAPS.length] ?? 'restore');
    for (const mishap of turn) {
      // This branch misses the restore, and in a season it returns a month later.
      if (mishap === 'restore') mishaps.closed = ['br-1'];
      await mishaps.strike(mishap);
      for (let left = isSeason && mishap === 'restore' ? 30 : 0; left > 0; left--)
        await mishaps.day();
      mishaps.closed = [];
      if (mishap === 'restore') await calendar.play({ endsAtRest: true, afternoonMs: 60_000 });
    }
    for (let index = 0; calendar.days < DAYS; index++)
      await mishaps.strike(turn[index % turn.length] ?? 'restore');
    expect(await calendar.audit()).to.deep.equal([]);
    const { days, waived, operator } = calendar;
    if (isSeason)
      console.log(`${days} days: ${waived.size} sales unreadable, ${operator.listed.size} settled`);
  });

  it('lose no sale of a site that an operator has retired in its absence', async () => {
    const calendar = await chain(3);
    await calendar.play({ cutOff: ['rm-3'] });
    const operator = await world.client(['rm-1']);
    await world.until(operator.retire('rm-3'));
    await world.until(operator.close());
    for (let day = 0; day < DAYS; day++) await calendar.play({ cutOff: ['rm-3'] });
    // The site's front end redials while the slow switch to the new identity is under way.
    const site = world.replica('rm-3');
    site.diskSpeed = { leastMs: 300, spreadMs: 1 };
    await calendar.play({ afternoonMs: 20_000 });
    site.setNormalSpeed();
    const { members } = await world.until((await world.client(['rm-3'])).status());
    expect(members.map(({ id }) => id)).to.deep.equal(world.replicas.map((each) => each.memberId));
    world.clients.at(-1)?.vanish();
    expect(await calendar.audit()).to.deep.equal([]);
  });
});
