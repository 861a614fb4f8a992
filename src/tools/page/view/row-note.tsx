/** Says which row fills the form, and warns if the update would change another row or undo a change. */

import type { OperationDescription } from '../../../wire/messages.js';
import type { CurrentRow } from '../current-row.js';
import { type ChosenRow, missingKey } from '../row-inputs.js';

interface RowNoteProps {
  readonly row: ChosenRow;
  readonly current: CurrentRow;
  readonly operation: OperationDescription | undefined;
  readonly user: string;
  /** The arguments in which the user has replaced the row's key. */
  readonly changedKey: readonly string[];
  readonly onForget: () => void;
}

export const missingText = ({ table }: ChosenRow): string =>
  table === undefined
    ? 'That row has changed, or has left its result.'
    : 'That row no longer exists.';

function sourceText({ row, operation, user, changedKey }: RowNoteProps): string {
  const source = row.table === undefined ? 'the chosen row' : `a row of ${row.table.name}`;
  if (operation === undefined) return `No single update belongs to ${source}. Choose one above.`;
  if (operation.kind === 'query') return `Filled from ${source}.`;
  const missing = missingKey(operation, row, user).join(', ');
  if (missing !== '')
    return `${operation.name} does not take the key of ${source} (${missing}), and so may change another row.`;
  if (changedKey.length > 0)
    return `You have changed the key (${changedKey.join(', ')}), so the values of ${source} go to another row.`;
  return `Filled from ${source}.`;
}

export const RowNote = (props: RowNoteProps) => (
  <div class="buttons chosen-row">
    <p class="hint" role="status">
      {sourceText(props)}
      {props.current.isMissing && <b class="problem"> {missingText(props.row)}</b>}
    </p>
    <button type="button" onClick={props.onForget}>
      Forget the row
    </button>
  </div>
);
