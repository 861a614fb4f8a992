import { useMemo } from 'react';
import { useQuery } from './store.ts';

/** Returns the function that names a user. Anybody may choose a nickname, so the login name stands beside it. */
export function useNameOf() {
  const { value: people } = useQuery('people');
  return useMemo(() => {
    const nicknames = new Map(people?.map(({ user, nickname }) => [user, nickname]));
    return (user: string) => (nicknames.get(user) ? `${nicknames.get(user)} (${user})` : user);
  }, [people]);
}

/** Returns the function that finds the users whom a typed name may mean. An exact login name means only its user. */
export function useUsersCalled() {
  const { value: people = [] } = useQuery('people');
  return (name: string) => {
    if (people.some(({ user }) => user === name)) return [name];
    return people
      .filter(({ user, nickname }) => [user.toLowerCase(), nickname].includes(name.toLowerCase()))
      .map(({ user }) => user);
  };
}
