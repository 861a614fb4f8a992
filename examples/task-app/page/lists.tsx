import { useSyncExternalStore } from 'react';
import { COMMON_LIST, REASONS } from '../service.ts';
import { useQuery, useStore, useUpdate } from './store.ts';
import { newId, TextForm } from './text-form.tsx';

function onHashChange(listener: () => void) {
  addEventListener('hashchange', listener);
  return () => removeEventListener('hashchange', listener);
}

/** The address names the open list, so a reload and a shared link lead there. */
export const useOpenList = () =>
  useSyncExternalStore(
    onHashChange,
    () => new URLSearchParams(location.hash.slice(1)).get('list') || COMMON_LIST,
  );

const linkTo = (list: string) => `#${new URLSearchParams({ list }).toString()}`;

/** This query brings the list's rows to the device, so the list later opens without a network. */
function ListLink({ list, name }: { list: string; name: string }) {
  const { value: tasks } = useQuery('list', { list });
  return (
    <a href={linkTo(list)} aria-current={list === useOpenList()}>
      {name} {tasks && `(${tasks.filter(({ done, removed }) => !done && !removed).length})`}
    </a>
  );
}

export function MyLists() {
  const { value: lists = [] } = useQuery('myLists');
  const create = useUpdate('create');
  async function createAndOpen(name: string) {
    const list = newId();
    await create({ list, name });
    location.hash = linkTo(list);
  }
  return (
    <>
      <nav aria-label="My lists">
        <ListLink list={COMMON_LIST} name="Everyone" />
        {lists.map((each) => (
          <ListLink key={each.list} {...each} />
        ))}
      </nav>
      <TextForm placeholder="New list" action="Create" maxLength={40} onText={createAndOpen} />
    </>
  );
}

export function Members({ list }: { list: string }) {
  const { value: members } = useQuery('members', list === COMMON_LIST ? 'skip' : { list });
  const { value: people = [] } = useQuery('people');
  const me = useStore()?.user;
  const [invite, dismiss] = [useUpdate('invite'), useUpdate('dismiss')];
  if (members === undefined) return null;
  function problemOf(name: string) {
    if (members?.some(({ user }) => user === name)) return `${name} is a member already.`;
    return people.some(({ user }) => user === name) ? null : REASONS.unknownUser;
  }
  async function leave(user: string) {
    if (!confirm('Leave this list? Only a member can invite you again.')) return;
    await dismiss({ list, user });
    location.hash = linkTo(COMMON_LIST);
  }
  return (
    <section>
      <p>Shared by {members.map(({ user }) => user).join(', ')}</p>
      <TextForm
        placeholder="Colleague"
        action="Invite"
        maxLength={64}
        problemOf={problemOf}
        onText={(user) => invite({ list, user })}
      />
      {members.length > 1 && (
        <p className="buttons">
          {members.map(({ user }) =>
            user === me ? (
              <button key={user} onClick={() => void leave(user)}>
                Leave the list
              </button>
            ) : (
              <button
                key={user}
                onClick={() =>
                  confirm(`Remove ${user} from this list?`) && void dismiss({ list, user })
                }
              >
                Remove {user}
              </button>
            ),
          )}
        </p>
      )}
    </section>
  );
}
