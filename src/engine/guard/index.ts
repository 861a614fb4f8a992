/** The door to the rules for the SQL of a service. */

export type { GuardHooks, LentDatabase } from './statement-guard.js';
