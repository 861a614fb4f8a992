import { type SubmitEvent, useState } from 'react';
import { Photo } from './photo.tsx';
import { useQuery, useUpdate } from './store.ts';

export function List() {
  const { value: tasks = [], error, isMissing } = useQuery('list');
  const [mark, star, remove] = [useUpdate('mark'), useUpdate('star'), useUpdate('remove')];
  const take = useUpdate('take');
  return (
    <ul>
      {error && <li role="alert">{error.message}</li>}
      {isMissing && (
        <li role="alert">The tasks are not on this device. Connect to download them.</li>
      )}
      {tasks.map(({ id, title, author, done, starred, photo, thumbnail, assignee, nickname }) => (
        <li key={id}>
          <label>
            <input type="checkbox" checked={done} onChange={() => void mark({ id, done: !done })} />
            {title}
          </label>
          <small>{author}</small>
          {assignee ? (
            <small>→ {nickname ?? assignee}</small>
          ) : (
            <button onClick={() => void take({ id })}>Take</button>
          )}
          <Photo id={id} photo={photo} thumbnail={thumbnail} />
          <button onClick={() => void star({ id, starred: !starred })}>
            {starred ? '★ Starred' : 'Star'}
          </button>
          <button onClick={() => void remove({ id })}>Remove</button>
        </li>
      ))}
    </ul>
  );
}

/** Unlike `crypto.randomUUID`, this also works over plain HTTP. */
const newId = () => crypto.getRandomValues(new BigUint64Array(2)).join('-');

export function NewTask() {
  const [title, setTitle] = useState('');
  const add = useUpdate('add');
  function submit(event: SubmitEvent) {
    event.preventDefault();
    setTitle('');
    // If the device cannot store the task, the text returns and the status shows the reason.
    add({ id: newId(), title }).catch(() => setTitle(title));
  }
  return (
    <form onSubmit={submit}>
      <input
        placeholder="New task"
        required
        maxLength={200}
        value={title}
        onChange={({ target }) => setTitle(target.value)}
      />
      <button>Add</button>
    </form>
  );
}
