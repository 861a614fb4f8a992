/** Stands in for `hearsay/offline` in the board's bundle, so that the soak test reaches the page's own store. */

import { openStore as open, type Store } from '../../src/offline-browser.js';
import { ARCHIVED, BOARD, type Content } from './rows.js';

interface Element {
  readonly id: string;
  readonly value: string;
  readonly checked: boolean;
  readonly textContent: string;
  readonly firstChild: Element;
  click(): void;
  querySelector(selector: string): Element | null;
  querySelectorAll(selector: string): Iterable<Element> & { readonly length: number };
}

declare const document: Element & { getElementById(id: string): Element | null };

interface Socket {
  send: (this: Socket, frame: Uint8Array) => void;
  close(): void;
}

declare const WebSocket: { readonly prototype: Socket };

/** The bundler defines this number. */
declare const RELEASE: number;

let isCut = false;
const openQueries = new Set<string>();

export interface Update {
  readonly operation: string;
  readonly args: Readonly<Record<string, string | boolean>>;
}

const probeOf = (store: Store, openMs: number) => ({
  openMs: () => openMs,
  release: () => RELEASE,

  /** Resolves with the updates' ids. Like the page, it names the edited task, and depends on an unsent task. */
  queue(updates: readonly Update[]): Promise<string[]> {
    const unsent = new Set(store.status.get().pending.map(({ id }) => id));
    return Promise.all(
      updates.map(({ operation, args }) => {
        const { id } = args;
        if (typeof id !== 'string') return store.update(operation, args);
        return store.update(operation, args, {
          edits: id,
          ...(unsent.has(id) && { dependsOn: id }),
        });
      }),
    );
  },

  /** Cuts the tab's network for good at its next update, which `arrives` or not. */
  cutAtNextUpdate(arrives: boolean): void {
    const { prototype } = WebSocket;
    const { send } = prototype;
    prototype.send = function (frame) {
      const hasUpdate = /(add|edit|like)Task/.test(new TextDecoder().decode(frame));
      if (!isCut && (arrives || !hasUpdate)) send.call(this, frame);
      isCut ||= hasUpdate;
      if (isCut) this.close();
    };
  },
  isCut: () => isCut,

  status() {
    const { connection, pending, failed, error } = store.status.get();
    return { connection, pending: pending.length, failed, error: error?.message };
  },

  /** Counts the board's tasks on the device, also those that the page does not show. */
  rowCount() {
    const { value } = store.query('tasks', { board: BOARD, through: '0:' }).get();
    return (value as Content | undefined)?.tasks.length;
  },

  /** Returns the ids that a release's query lists, or why the query has no answer. The query stays open. */
  marked(query: string): string {
    const live = store.query(query, { board: BOARD });
    if (!openQueries.has(query)) live.subscribe(() => {});
    openQueries.add(query);
    const { value, error } = live.get();
    return (value as string[] | undefined)?.toSorted().join() ?? error?.message ?? 'no answer';
  },

  withdraw: (id: string) => store.withdraw(id),
  retry: (ids: readonly string[]) => Promise.all(ids.map((id) => store.retry(id))),
  dismiss: (id: string) => store.dismiss(id),

  openNote: (id: string) =>
    document.getElementById(id)?.querySelector('[aria-label=Note]')?.click(),

  /** Whether every page of the list has its tasks. */
  isListShown: () =>
    document.querySelector('#tasks li') !== null && document.querySelector('#tasks p') === null,

  shown: (): Content => ({
    tasks: Array.from(document.querySelectorAll('#tasks li'), (task) => {
      const note = task.querySelector('textarea');
      return {
        id: task.id,
        title: task.querySelector('[aria-label=Title]')?.value ?? '',
        done: task.firstChild.checked,
        likes: Number(task.querySelector('[title=Like]')?.textContent.slice('♥ '.length)),
        ...(note === null ? {} : { note: note.value }),
      };
    }).filter(({ title }) => !title.startsWith(ARCHIVED)),
    boards: Array.from(document.querySelectorAll('nav a'), (link) => link.firstChild.textContent),
  }),
});

export type Probe = ReturnType<typeof probeOf>;

export async function openStore(...given: Parameters<typeof open>): Promise<Store> {
  const startMs = performance.now();
  const store = (await open(...given)) as Store;
  Object.assign(globalThis, { probe: probeOf(store, performance.now() - startMs) });
  return store;
}
