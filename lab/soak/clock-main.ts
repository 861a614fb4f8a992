/** Runs before each Node process of the soak test, and moves its clocks ahead by the milliseconds in a file. */

import { readFileSync } from 'node:fs';

const LOOK_MS = 20;

const readLead = (): number => Number(readFileSync(process.env.SOAK_LEAD_FILE ?? '', 'utf8'));
let leadMs = readLead();
setInterval(() => (leadMs = Math.max(leadMs, readLead())), LOOK_MS).unref();

const [wallMs, monotonicMs] = [Date.now, performance.now.bind(performance)];
Date.now = () => wallMs() + leadMs;
performance.now = () => monotonicMs() + leadMs;
globalThis.Date = new Proxy(Date, {
  construct: (real, given, target) =>
    Reflect.construct(real, given.length > 0 ? given : [wallMs() + leadMs], target) as Date,
});
