import { useState } from 'react';
import { List } from './list.tsx';
import { useQuery } from './store.ts';

/** The device runs the search on its own rows, so each keystroke gets its answer also without a network. */
export function SearchedList({ list }: { list: string }) {
  const [words, setWords] = useState('');
  const args = words.trim() === '' ? 'skip' : { list, words };
  const { value: found } = useQuery('search', args, { keepPrevious: true });
  return (
    <>
      <form role="search" onSubmit={(event) => event.preventDefault()}>
        <input
          type="search"
          placeholder="Search"
          maxLength={200}
          value={words}
          onChange={({ target }) => setWords(target.value)}
        />
        {found?.length === 0 && <p>No task has these words.</p>}
      </form>
      <List list={list} only={found} />
    </>
  );
}
