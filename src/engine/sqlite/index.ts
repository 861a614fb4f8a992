/** The door to opening databases, in memory and on pages. */

export { PAGE_BYTES } from './pages/page-file.js';
export { openImage, openPagedDatabase, openView, UNSAVED_LIMITS } from './pages/paged-database.js';
export { openScratchDatabase } from './pages/scratch-database.js';
export { ScratchStore } from './pages/scratch-store.js';
export { liveImage } from './space/live-image.js';
export { openSqlDatabase, SqlDatabase } from './sql-database.js';
export { discardSharedModules, loadSqlJs, type SqlEngine } from './sql-engine.js';
export type { SqlJs } from './sql-js.js';
export { loadSqlJsModule } from './sql-js-module.js';
export { warmUpSqlite } from './warm-up.js';
