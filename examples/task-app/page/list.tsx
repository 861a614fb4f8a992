import { useEffect } from 'react';
import { Photo } from './photo.tsx';
import { reasonIn } from './refusals.tsx';
import { useQuery, useUpdate } from './store.ts';
import { newId, TextForm } from './text-form.tsx';

const UNDO_MS = 15_000;

export function List({ list }: { list: string }) {
  const { value: tasks = [], error, isMissing } = useQuery('list', { list });
  const { value: people = [] } = useQuery('people');
  const [mark, star, remove] = [useUpdate('mark'), useUpdate('star'), useUpdate('remove')];
  const take = useUpdate('take');
  return (
    <ul>
      {error && <li role="alert">{reasonIn(error.message) ?? 'This list cannot be shown.'}</li>}
      {isMissing && (
        <li role="alert">The tasks are not on this device. Connect to download them.</li>
      )}
      {tasks.map(({ id, title, author, done, starred, photo, thumbnail, assignee, removed }) => {
        const task = { list, id, title };
        if (removed) return <Removed key={id} {...task} />;
        return (
          <li key={id}>
            <label>
              <input
                type="checkbox"
                checked={done}
                onChange={() => void mark({ ...task, done: !done })}
              />
              {title}
            </label>
            <small>{author}</small>
            {assignee ? (
              <small>→ {people.find(({ user }) => user === assignee)?.nickname ?? assignee}</small>
            ) : (
              <button onClick={() => void take(task)}>Take</button>
            )}
            <Photo task={task} photo={photo} thumbnail={thumbnail} />
            <button onClick={() => void star({ ...task, starred: !starred })}>
              {starred ? '★ Starred' : 'Star'}
            </button>
            <button onClick={() => void remove(task)}>Remove</button>
          </li>
        );
      })}
    </ul>
  );
}

/** Holds the place of a removed task for its author, and then deletes the task. */
function Removed({ list, id, title }: { list: string; id: string; title: string }) {
  const [restore, purge] = [useUpdate('restore'), useUpdate('purge')];
  useEffect(() => {
    const timer = setTimeout(() => void purge({ list, id, title }), UNDO_MS);
    return () => clearTimeout(timer);
  }, [purge, list, id, title]);
  return (
    <li className="removed">
      <button onClick={() => void restore({ list, id, title })}>Undo</button>
      <small>You have removed “{title}”.</small>
    </li>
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
