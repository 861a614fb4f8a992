import type { OperationsOf } from 'hearsay/offline';
import type { service } from '../service.ts';
import { useNameOf } from './people.ts';
import { Photo } from './photo.tsx';
import { reasonIn } from './refusals.tsx';
import { useQuery, useUpdate } from './store.ts';
import { newId, TextForm } from './text-form.tsx';

export function List({ list, only }: { list: string; only?: readonly string[] | undefined }) {
  const { value: tasks = [], error, isMissing } = useQuery('list', { list });
  const [remove, restore] = [useUpdate('remove'), useUpdate('restore')];
  const nameOf = useNameOf();
  const byId = new Map(tasks.map((row) => [row.id, row]));
  const shown = only?.flatMap((id) => byId.get(id) ?? []) ?? tasks;
  return (
    <ul>
      {error && <li role="alert">{reasonIn(error.message) ?? 'This list cannot be shown.'}</li>}
      {isMissing && (
        <li role="alert">The tasks are not on this device. Connect to download them.</li>
      )}
      {shown.map((row) => {
        const task = { list, id: row.id, title: row.title };
        return (
          <li key={row.id} className={row.removed ? 'removed' : undefined}>
            {row.removed ? <Removed task={task} /> : <Task task={task} row={row} nameOf={nameOf} />}
            {row.mayRemove && (
              <button onClick={() => void (row.removed ? restore(task) : remove(task))}>
                {row.removed ? 'Undo' : 'Remove'}
              </button>
            )}
          </li>
        );
      })}
    </ul>
  );
}

interface TaskProps {
  task: { list: string; id: string; title: string };
  row: OperationsOf<typeof service>['queries']['list']['value'][number];
  nameOf: (user: string) => string;
}

function Task({ task, row, nameOf }: TaskProps) {
  const { author, done, starred, assignee, mayRelease, photo, thumbnail } = row;
  const [mark, star] = [useUpdate('mark'), useUpdate('star')];
  const [take, release] = [useUpdate('take'), useUpdate('release')];
  return (
    <>
      <label>
        <input
          type="checkbox"
          checked={done}
          onChange={() => void mark({ ...task, done: !done })}
        />
        {task.title}
      </label>
      <small>{nameOf(author)}</small>
      {assignee && <small>→ {nameOf(assignee)}</small>}
      {/* One button does both, and so keeps the keyboard's focus. */}
      {(!assignee || mayRelease) && (
        <button onClick={() => void (assignee ? release(task) : take(task))}>
          {assignee ? 'Release' : 'Take'}
        </button>
      )}
      <Photo task={task} photo={photo} thumbnail={thumbnail} />
      <button onClick={() => void star({ ...task, starred: !starred })}>
        {starred ? '★ Starred' : 'Star'}
      </button>
    </>
  );
}

/** No timer deletes a removed task, because an offline device may have restored it. */
function Removed({ task }: Pick<TaskProps, 'task'>) {
  const purge = useUpdate('purge');
  const question = `Delete “${task.title}” with its photo and stars? You cannot undo this.`;
  return (
    <>
      <small>“{task.title}” is removed.</small>
      <button onClick={() => confirm(question) && void purge(task)}>Delete for good</button>
    </>
  );
}

export function NewTask({ list }: { list: string }) {
  const add = useUpdate('add');
  return (
    <TextForm
      placeholder="New task"
      action="Add"
      maxLength={200}
      onText={(title) => add({ list, id: newId(), title })}
    />
  );
}
