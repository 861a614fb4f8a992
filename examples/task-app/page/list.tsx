import { Photo } from './photo.tsx';
import { useQuery, useUpdate } from './store.ts';
import { newId, TextForm } from './text-form.tsx';

export function List({ list }: { list: string }) {
  const { value: tasks = [], error, isMissing } = useQuery('list', { list });
  const { value: people = [] } = useQuery('people');
  const [mark, star, remove] = [useUpdate('mark'), useUpdate('star'), useUpdate('remove')];
  const take = useUpdate('take');
  return (
    <ul>
      {error && <li role="alert">{error.message}</li>}
      {isMissing && (
        <li role="alert">The tasks are not on this device. Connect to download them.</li>
      )}
      {tasks.map(({ id, title, author, done, starred, photo, thumbnail, assignee }) => (
        <li key={id}>
          <label>
            <input
              type="checkbox"
              checked={done}
              onChange={() => void mark({ list, id, done: !done })}
            />
            {title}
          </label>
          <small>{author}</small>
          {assignee ? (
            <small>→ {people.find(({ user }) => user === assignee)?.nickname ?? assignee}</small>
          ) : (
            <button onClick={() => void take({ list, id })}>Take</button>
          )}
          <Photo list={list} id={id} photo={photo} thumbnail={thumbnail} />
          <button onClick={() => void star({ list, id, starred: !starred })}>
            {starred ? '★ Starred' : 'Star'}
          </button>
          <button onClick={() => void remove({ list, id })}>Remove</button>
        </li>
      ))}
    </ul>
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
