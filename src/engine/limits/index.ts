/** The door to the supervision of service code, with its watchdog and memory probes. */

export { emptyAsyncStack, inAsyncScope } from './async-scope.js';
export { omitNotices } from './long-run-notice.js';
export { residentOrPeakBytes } from './memory-growth.js';
export { shieldProcess } from './process-state.js';
export { SlowOperations } from './slow-operations.js';
export { isAboutTime, type Overrun, type Supervision, Supervisor } from './supervisor.js';
export { threadWatchdog } from './thread-watchdog.js';
