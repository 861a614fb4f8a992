import { openStore } from 'hearsay/offline';
import { createHooks } from 'hearsay/react';
import type { service } from '../service.ts';

async function token(): Promise<string | null> {
  const response = await fetch('/auth/token', { method: 'POST' });
  if (response.status === 401) return null;
  if (!response.ok) throw new Error('the login server is unreachable');
  return response.text();
}

export const { StoreProvider, useQuery, useUpdate, useStatus, useStore } = createHooks((user) =>
  openStore<typeof service>('/db', {
    storage: 'task-app',
    user,
    token,
    // Change this when the shape of an answer changes.
    cacheVersion: 1,
    // These show each update at once, also without a network.
    optimistic: {
      list: {
        add: (tasks, task) => [...tasks, { ...task, author: user, done: false, starred: null }],
        mark: (tasks, { id, done }) =>
          tasks.map((task) => (task.id === id ? { ...task, done } : task)),
        star: (tasks, { id, starred }) =>
          tasks.map((task) => (task.id === id ? { ...task, starred } : task)),
        remove: (tasks, { id }) => tasks.filter((task) => task.id !== id),
      },
    },
  }),
);
