/** The door to the checks of arguments, results and permissions. */

export { applyContextOf, during, type RunContext } from './apply-context.js';
export { type ArgumentPath, lacksArgument } from './argument-defaults.js';
export type { Shape } from './argument-shapes.js';
export { LookFault } from './look.js';
export { type PermissionsOutline, selectClaims } from './permissions.js';
export { ReturnedRefusal } from './returned-values.js';
export { declarePlain } from './schema-parts.js';
export { isWebAddress, settingsOf } from './settings.js';
export type { MergedDatabase } from './table-definition.js';
