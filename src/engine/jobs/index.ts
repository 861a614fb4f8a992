/** The door to scheduled work. */

export { jobsReportOf } from './report.js';
