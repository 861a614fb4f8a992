/** The door to loading and seeding a service, beside `defineService`. */

export { fillTables } from './fill-tables.js';
export { expectFoundable } from './founding.js';
export { checkedService } from './own-release.js';
export type { Recording } from './recording.js';
export { withReplayer } from './replaying.js';
export { heedsRefusalsFromMs } from './dropped-in-calls.js';
export type { JobCode, JobContext } from './job-code.js';
