/** The door to logged calls. */

export { acceptsMark } from './marked-updates.js';
