/** Lets one chosen replica answer a query. A replica that is cut off returns without its missed gossip, and must fetch. */

import type { Arguments, OperationDescription } from '../../wire/messages.js';
import { conditionOf, membersOf } from './faults.js';
import { filmQueryAfter } from './films.js';
import { describeLag } from './lag-lines.js';
import { noticeLine } from './log/log-pane.js';
import { appendToLog, follow } from './log/view.js';
import { callAndRecord, only, pairsOf, type Step } from './request.js';
import type { State } from './state.js';

interface Query {
  readonly operation: OperationDescription;
  readonly args: Arguments;
}

/** Asks the replica that is chosen in the list, or else the first replica that is cut off. */
export function askReplica(state: State): Step {
  const { faults, replicas } = state;
  const name =
    replicas?.chosen ?? membersOf(faults).find((each) => conditionOf(faults, each) === 'cut off');
  const hinted = (hint: string): Step => only({ ...state, hint });
  if (name === undefined)
    return hinted('No replica is cut off. Press F5, choose one, and press x.');
  const condition = conditionOf(faults, name);
  if (condition === 'down') return hinted(`${name} is down. Press r to restart it.`);
  if (condition === 'paused') return hinted(`${name} is paused. Resume it in the page.`);
  const query = queryToRepeat(state);
  if (query === null) return hinted(`Run a query first. ${name} then answers that query again.`);
  const isCutOff = condition === 'cut off';
  const text = `${name} returns${describeLag(faults, name)}; gossip pauses until it answers`;
  const shown = follow({ ...state, replicas: null, screen: 'operations', zoomed: false });
  const { operation, args } = query;
  return callAndRecord(
    isCutOff
      ? appendToLog({ ...shown, faults: { ...faults, returning: name } }, [noticeLine(text)])
      : shown,
    operation,
    args,
    pairsOf(args),
    { name, isCutOff },
  );
}

/** Chooses a query that shows the latest update, or else the latest query, or else one without arguments. */
function queryToRepeat(state: State): Query | null {
  const { exchanges, operations, shop } = state;
  const update = exchanges.find(({ operation }) => operation.kind === 'update');
  if (shop !== null && update?.operation === shop.operations.register)
    return { operation: shop.operations.details, args: {} };
  const latest = exchanges.find(({ operation }) => operation.kind === 'query');
  const query = (update && filmQueryAfter(state, update)) ?? latest;
  if (query !== undefined) return query;
  const operation =
    shop?.operations.orders ??
    operations.find(
      ({ kind, arguments: all }) => kind === 'query' && all.every(({ required }) => !required),
    );
  return operation === undefined ? null : { operation, args: {} };
}
