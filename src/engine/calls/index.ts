/** The door to logged calls. */

export { contextOf } from './call-runner.js';
export { acceptsMark } from './marked-updates.js';
