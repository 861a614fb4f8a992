import { useSyncExternalStore } from 'react';
import { COMMON_LIST, REASONS } from '../service.ts';
import { useNameOf, useUsersCalled } from './people.ts';
import { useQuery, useStatus, useStore, useUpdate } from './store.ts';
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
  const [nameOf, usersCalled] = [useNameOf(), useUsersCalled()];
  const hasUnsentPhoto = useStatus().files?.unsent.some(({ key }) => key['list'] === list);
  const me = useStore()?.user;
  const [invite, dismiss] = [useUpdate('invite'), useUpdate('dismiss')];
  if (members === undefined) return null;
  function problemOf(name: string) {
    const [guest, ...others] = usersCalled(name);
    if (guest === undefined) return REASONS.unknownUser;
    if (others.length > 0) return `Type the exact login name: ${[guest, ...others].join(' or ')}.`;
    return members?.some(({ user }) => user === guest)
      ? `${nameOf(guest)} is a member already.`
      : null;
  }
  async function leave(user: string) {
    const loss = hasUnsentPhoto
      ? 'A photo is not sent yet, and will not arrive if you leave. '
      : '';
    if (!confirm(`${loss}Leave this list? Only a member can invite you again.`)) return;
    await dismiss({ list, user });
    location.hash = linkTo(COMMON_LIST);
  }
  return (
    <section>
      <p>Shared by {members.map(({ user }) => nameOf(user)).join(', ')}</p>
      <TextForm
        placeholder="Colleague"
        action="Invite"
        maxLength={64}
        problemOf={problemOf}
        onText={(name) => invite({ list, user: usersCalled(name)[0] ?? name })}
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
                  confirm(`Remove ${nameOf(user)} from this list?`) && void dismiss({ list, user })
                }
              >
                Remove {nameOf(user)}
              </button>
            ),
          )}
        </p>
      )}
    </section>
  );
}
