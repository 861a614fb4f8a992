/** A tab that holds the workspace in Triplit, with the methods of lab/device/tracker-tab.ts that the benchmark calls. */

import { TriplitClient } from '@triplit/client';
import { collections, roles } from './schema.js';

let client;
let isOnline;

const workspace = (table) => client.query(table).Where('ws', '=', 'w');

const untilRows = (table, isEnough) =>
  new Promise((resolve, reject) => client.subscribe(workspace(table), (rows) => isEnough(rows.length) && resolve(), reject));

globalThis.tab = {
  open([serverUrl, token], name) {
    isOnline = token !== undefined;
    const storage = { type: 'indexeddb', name };
    client = new TriplitClient({ ...(isOnline && { serverUrl, token }), schema: collections, roles, storage, autoConnect: isOnline });
  },

  /** Offline, the first screen needs only the issues. */
  async until(issues) {
    await Promise.all([
      untilRows('issues', (count) => count === issues),
      isOnline && untilRows('comments', (count) => count === 4 * issues),
    ]);
  },

  async list(status, assignee) {
    const query = workspace('issues').Where('status', '=', status).Where('assignee', '=', assignee);
    return (await client.fetch(query.Order('title', 'ASC').Limit(50), { policy: 'local-only' })).length;
  },

  close: () => client.disconnect(),
};
