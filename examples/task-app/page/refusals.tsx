import type { FailedUpdate, OperationsOf } from 'hearsay/offline';
import { REASONS, type service } from '../service.ts';
import { useQuery, useStatus, useStore } from './store.ts';

/** nickname.tsx shows the refusals of `rename`. */
type Failed = Exclude<FailedUpdate<OperationsOf<typeof service>>, { operation: 'rename' }>;

/** Finds the service's own sentence in an error. Any other message is for developers. */
export const reasonIn = (message: string) =>
  Object.values(REASONS).find((reason) => message.includes(reason));

function actionOf(update: Failed): string {
  switch (update.operation) {
    case 'join':
      return 'Your registration';
    case 'create':
      return `The new list “${update.args.name}”`;
    case 'invite':
      return `The invitation of ${update.args.user}`;
    case 'dismiss':
      return `The removal of ${update.args.user}`;
    case 'add':
      return `The new task “${update.args.title}”`;
    default:
      return `Your change to “${update.args.title ?? 'a task'}”`;
  }
}

/** Downloads an update's arguments, so that the user can keep what they wrote. */
function save({ operation, args }: Failed) {
  const lines = Object.entries(args).map(
    ([name, value]) => `${name}: ${typeof value === 'string' ? value : JSON.stringify(value)}\n`,
  );
  const href = URL.createObjectURL(new Blob(lines, { type: 'text/plain;charset=utf-8' }));
  Object.assign(document.createElement('a'), { href, download: `${operation}.txt` }).click();
}

function Refusal({ update }: { update: Failed }) {
  const { id, operation, args, outcome, message } = update;
  const store = useStore();
  const task = operation !== 'add' && 'id' in args ? args : null;
  const { value: tasks } = useQuery('list', task ? { list: task.list } : 'skip');
  const isGone = tasks?.every((each) => each.id !== task?.id);
  return (
    <aside>
      <p role="alert">
        {actionOf(update)} {outcome === 'refused' ? 'was not saved.' : 'may not be saved.'}{' '}
        {reasonIn(message) ?? (isGone && REASONS.removed)}
      </p>
      <details>
        <summary>Details</summary>
        <pre>{`${message}\n${operation} ${JSON.stringify(args, null, 2)}`}</pre>
      </details>
      <p className="buttons">
        <button onClick={() => void store?.retry(id)}>Retry</button>
        <button onClick={() => save(update)}>Save the text</button>
        <button onClick={() => void store?.dismiss(id)}>Dismiss</button>
      </p>
    </aside>
  );
}

export function Refusals() {
  const failed = useStatus().failed.filter((update) => update.operation !== 'rename');
  const store = useStore();
  // An edit of a refused task needs that task, so the order matters.
  async function retryAll() {
    for (const { id } of failed) await store?.retry(id);
  }
  return (
    <>
      {failed.map((update) => (
        <Refusal key={update.id} update={update} />
      ))}
      {failed.length > 1 && <button onClick={() => void retryAll()}>Retry all</button>}
    </>
  );
}
