/** The door to the clock, random numbers and globals that service code sees. */

export { Arithmetic } from './arithmetic.js';
export { differencesOf, type ServiceBuild } from './build.js';
export { noteFormatters, renewFormatters, withDefaultLocale } from './formatters.js';
export { GLOBALS } from './globals.js';
export { guardProcess } from './process-guard.js';
export { realProcess } from './real-process.js';
export { restoreRealTime } from './real-time.js';
export {
  intercepted,
  type Method,
  replaceGlobal,
  sharedChange,
  type Undo,
  undoAll,
} from './replace-global.js';
export { runAs, type ServiceCall } from './service-calls.js';
export { allowMoreMemory, awaitingStorage, shielded } from './signals.js';
export { atTime, timeOfStamp } from './update-time.js';
