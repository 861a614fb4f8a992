/** Derives from an update's arguments which rows of merged tables it writes. The change feed must list those keys. */

import type { Change, WrittenKey } from '../../../src/wire/history/change.js';
import { keysOfWrites, type TableWrite } from '../../check/boards-model.js';
import { keysInMarks } from '../clients/marks.js';
import { keysInStock } from '../imports/stock-service.js';
import { keysInFolders } from '../references/folders-service.js';
import { keysInRooms } from '../rows/rooms-service.js';
import { keysInShops } from '../rows/shops-service.js';
import { keysInTills } from '../homes/till-service.js';
import { keysInOffice } from '../transactions/office-service.js';
import { keysInKv } from '../workloads/recorded-kv.js';

export function keysWrittenBy(change: Change, isRecordedKv: boolean): unknown[] {
  const { operation, args } = change;
  const { board, tag, key, ticket, writes = [] } = args;
  return [
    ...keysOfWrites(Number(board), writes as TableWrite[]),
    ...keysInRooms(operation, args),
    ...keysInFolders(change),
    ...keysInStock(change),
    ...(isRecordedKv ? keysInKv(operation, String(key)) : []),
    ...keysInMarks(operation, String(key)),
    ...keysInOffice(change),
    ...keysInShops(change),
    ...keysInTills(change),
    ...(operation === 'edit' ? [{ table: 'edits', key: { board, tag } }] : []),
    ...(ticket === undefined ? [] : [{ table: 'tickets', key: { ticket } }]),
  ];
}

/** Only the next version declares `paints`, so an earlier replica reports that whole table (rule N14). */
export const keyAtEarlierBuild = (written: unknown): unknown =>
  (written as WrittenKey).table === 'paints' ? { table: 'paints', key: {} } : written;
