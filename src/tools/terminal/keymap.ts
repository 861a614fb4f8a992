/**
 * Maps keys to actions. The same tables generate the help page and the key bar, so every key is documented. In
 * a text field, an unbound character is typed.
 */

import type { Choice, Offer } from '../shop/rescue.js';
import type { KeyAction } from './actions.js';
import { listedFilms } from './films.js';
import { chosenRow } from './shop/shop.js';
import type { Fault, Panel, State } from './state.js';
import type { Edit } from './text-field.js';

/** The place that receives a key: a panel, a page of the shop, the tip field, the filter prompt or an overlay. */
export type Context =
  | Panel
  | 'menu'
  | 'checkout'
  | 'tip'
  | 'orders'
  | 'details'
  | 'user'
  | 'prompt'
  | 'replicas'
  | 'inside'
  | 'help';

export interface Binding {
  readonly keys: readonly string[];
  /** The keys as the help shows them: `Tab`, `Ctrl-C`. */
  readonly shown: string;
  readonly about: string;
  readonly action: KeyAction;
  /** The label in the key bar, or null if only the help lists the binding. */
  readonly brief: string | null;
}

export interface Section {
  readonly title: string;
  readonly contexts: readonly Context[];
  /** A further condition for the keys. */
  readonly isActive?: (state: State) => boolean;
  readonly bindings: readonly Binding[];
}

/** `keys` holds key names separated by spaces. */
function bind(
  keys: string,
  shown: string,
  about: string,
  action: KeyAction,
  brief: string | null = null,
): Binding {
  return { keys: keys.split(' '), shown, about, action, brief };
}

function move(by: 1 | -1, unit: 'line' | 'page' | 'end'): KeyAction {
  return { kind: 'move', by, unit };
}

function edit(kind: Exclude<Edit['kind'], 'insert'>): KeyAction {
  return { kind: 'edit', edit: { kind } };
}

function disturb(fault: Fault): KeyAction {
  return { kind: 'disturb', fault };
}

/** A key as the terminal reports it. */
export interface Key {
  /** `a`, `S-tab`, `C-c`, `enter`, `?`: letters with their modifiers. */
  readonly name: string;
  /** Empty if the key types no character. */
  readonly character: string;
}

const LEVEL = 'query consistency level: auto, fresh, causal';
const REPLICAS = 'list the replicas: break one, or set its status';
const ASK = 'let the replica that is cut off answer a query';
const INSIDE = 'look inside a replica: its timestamps and its log';
const OPEN_INSIDE = { kind: 'open-inside', by: 0 } as const;
const RAW = 'switch between JSON and tables';

/** The keys for every service. */
export const KEYMAP: readonly Section[] = [
  {
    title: 'In the list of operations',
    contexts: ['operations'],
    bindings: [
      bind('enter', 'Enter', 'fill in the form', { kind: 'focus', panel: 'form' }, 'open'),
    ],
  },
  {
    title: 'In the form',
    contexts: ['form'],
    bindings: [
      bind('enter', 'Enter', 'run the operation', { kind: 'run' }, 'run'),
      bind('up', 'Up', 'previous field', move(-1, 'line')),
      bind('down', 'Down', 'next field', move(1, 'line'), 'field'),
    ],
  },
  {
    title: 'In the list of replicas',
    contexts: ['replicas'],
    bindings: [
      bind('x', 'x', 'cut the replica off from all processes', disturb('cut-off'), 'cut off'),
      bind('c', 'c', 'connect it again', disturb('connect'), 'connect'),
      bind('S-k', 'K', 'kill it', disturb('crash'), 'kill'),
      bind('r', 'r', 'restart it after a kill', disturb('start'), 'restart'),
      bind('f7 S-a', 'F7, A', 'let it answer a query', { kind: 'ask-replica' }, 'ask'),
      bind('left h', 'Left, h', 'previous status', { kind: 'choose-status', by: -1 }),
      bind('right l tab', 'Right, l', 'next status', { kind: 'choose-status', by: 1 }, 'status'),
      bind('enter', 'Enter', 'set the selected status', { kind: 'set-status' }, 'set'),
      bind('i f6', 'i, F6', 'look inside the selected replica', OPEN_INSIDE, 'inside'),
      bind('escape s f5 q', 'Esc, s, F5, q', 'close', { kind: 'back' }, 'close'),
      bind('? f1', '?, F1', 'this help', { kind: 'toggle-help' }, 'help'),
    ],
  },
  {
    title: 'Inside a replica',
    contexts: ['inside'],
    bindings: [
      bind('tab', 'Tab', 'next replica', { kind: 'open-inside', by: 1 }, 'next replica'),
      bind('S-tab', 'Shift-Tab', 'previous replica', { kind: 'open-inside', by: -1 }),
      bind('left h', 'Left, h', 'scroll the origins left', { kind: 'shift', by: -1 }),
      bind('right l', 'Right, l', 'scroll the origins right', { kind: 'shift', by: 1 }),
      bind('escape i f6 q', 'Esc, i, F6, q', 'back to the list', { kind: 'back' }, 'back'),
      bind('? f1', '?, F1', 'this help', { kind: 'toggle-help' }, 'help'),
    ],
  },
  {
    title: 'In a list of films in the results',
    contexts: ['results'],
    isActive: (state) => listedFilms(state).length > 0,
    bindings: [bind('enter', 'Enter', 'rate the selected film', { kind: 'rate-listed' }, 'rate')],
  },
  {
    title: 'In the log',
    contexts: ['log'],
    bindings: [
      bind('p space', 'p, Space', 'pause, or follow again', { kind: 'toggle-pause' }, 'pause'),
      bind('f', 'f', 'fold or unfold the lines of each update', { kind: 'toggle-fold' }, 'fold'),
      bind('enter', 'Enter', 'enlarge the details of the selected line', { kind: 'toggle-zoom' }),
      bind('left h', 'Left, h', 'scroll left', { kind: 'shift', by: -1 }),
      bind('right l', 'Right, l', 'scroll right', { kind: 'shift', by: 1 }),
    ],
  },
  {
    title: 'In lists and panes',
    contexts: [
      ...(['operations', 'results', 'log', 'replicas', 'inside', 'help'] as const),
      ...(['menu', 'checkout', 'orders'] as const),
    ],
    bindings: [
      bind('up k', 'Up, k', 'up', move(-1, 'line')),
      bind('down j', 'Down, j', 'down', move(1, 'line')),
      bind('pageup C-b', 'PgUp, Ctrl-B', 'a page up', move(-1, 'page')),
      bind('pagedown C-f', 'PgDn, Ctrl-F', 'a page down', move(1, 'page')),
      bind('home g', 'Home, g', 'to the top', move(-1, 'end')),
      bind('end S-g', 'End, G', 'to the bottom; the log follows again', move(1, 'end')),
    ],
  },
  {
    title: 'Outside the form',
    contexts: ['operations', 'results', 'log'],
    bindings: [
      bind('/', '/', 'filter by text', { kind: 'open-filter' }, 'filter'),
      bind('z', 'z', 'maximize or restore this panel', { kind: 'toggle-zoom' }, 'zoom'),
      bind('c', 'c', LEVEL, { kind: 'cycle-level' }, 'level'),
      bind('r', 'r', RAW, { kind: 'toggle-raw' }),
      bind('s', 's', REPLICAS, { kind: 'open-replicas' }, 'replicas'),
      bind('i', 'i', INSIDE, OPEN_INSIDE, 'inside'),
      bind('S-a', 'A', ASK, { kind: 'ask-replica' }),
      bind('1', '1', 'to the operations', { kind: 'focus', panel: 'operations' }),
      bind('2', '2', 'to the form', { kind: 'focus', panel: 'form' }),
      bind('3', '3', 'to the results', { kind: 'focus', panel: 'results' }),
      bind('4', '4', 'to the log', { kind: 'focus', panel: 'log' }),
      bind('?', '?', 'this help', { kind: 'toggle-help' }, 'help'),
      bind('q', 'q', 'quit', { kind: 'quit' }, 'quit'),
    ],
  },
  {
    title: 'In all panels',
    contexts: ['operations', 'form', 'results', 'log'],
    bindings: [
      bind('tab', 'Tab', 'next field of the form, next panel', { kind: 'step', by: 1 }, 'next'),
      bind('S-tab', 'Shift-Tab', 'previous field, previous panel', { kind: 'step', by: -1 }),
      bind('escape', 'Esc', 'clear the filter; back to the operations', { kind: 'back' }, 'back'),
      bind('f1', 'F1', 'this help', { kind: 'toggle-help' }, 'help'),
      bind('f2', 'F2', LEVEL, { kind: 'cycle-level' }, 'level'),
      bind('f3', 'F3', RAW, { kind: 'toggle-raw' }),
      bind('f5', 'F5', REPLICAS, { kind: 'open-replicas' }, 'replicas'),
      bind('f6', 'F6', INSIDE, OPEN_INSIDE, 'inside'),
      bind('f7', 'F7', ASK, { kind: 'ask-replica' }),
    ],
  },
  {
    title: 'While a filter is typed',
    contexts: ['prompt'],
    bindings: [
      bind('enter tab', 'Enter, Tab', 'keep the filter', { kind: 'accept-filter' }, 'keep'),
      bind('escape', 'Esc', 'clear the filter', { kind: 'back' }, 'clear'),
    ],
  },
  {
    title: 'In text fields',
    contexts: ['form', 'prompt', 'details', 'tip', 'user'],
    bindings: [
      bind('left', 'Left', 'one character left', edit('left')),
      bind('right', 'Right', 'one character right', edit('right')),
      bind('home C-a', 'Home, Ctrl-A', 'to the start', edit('home')),
      bind('end C-e', 'End, Ctrl-E', 'to the end', edit('end')),
      bind('backspace', 'Backspace', 'delete the character before', edit('backspace')),
      bind('delete C-d', 'Delete, Ctrl-D', 'delete the character here', edit('delete')),
      bind('C-w', 'Ctrl-W', 'delete the word before', edit('delete-word')),
      bind('C-u', 'Ctrl-U', 'delete all', edit('clear')),
    ],
  },
  {
    title: 'In this help',
    contexts: ['help'],
    bindings: [
      bind('escape f1 ? q enter', 'Esc, F1, ?, q, Enter', 'close', { kind: 'back' }, 'close'),
    ],
  },
  {
    title: 'Everywhere',
    contexts: [
      ...([
        'operations',
        'form',
        'results',
        'log',
        'prompt',
        'replicas',
        'inside',
        'help',
      ] as const),
      ...(['menu', 'checkout', 'tip', 'orders', 'details', 'user'] as const),
    ],
    bindings: [
      bind('C-l', 'Ctrl-L', 'draw the screen again', { kind: 'redraw' }),
      bind('C-c', 'Ctrl-C', 'quit', { kind: 'quit' }, 'quit'),
    ],
  },
];

/** Returns the keys for this service. The shop's keys take precedence. */
export const keymapOf = ({ shop }: State): readonly Section[] =>
  shop === null
    ? KEYMAP
    : [...(shop.offer ? [sectionOf(shop.offer)] : []), ...SHOP_KEYMAP, ...KEYMAP];

/** Another key confirms the loss, so that a repeated key cannot. */
const OFFER_KEYS: Readonly<Record<Choice, readonly [name: string, shown: string]>> = {
  restart: ['f7', 'F7'],
  continue: ['f8', 'F8'],
  confirm: ['f9', 'F9'],
  back: ['escape', 'Esc'],
  close: ['escape', 'Esc'],
};

export const sectionOf = ({ choices }: Offer): Section => ({
  title: 'When ordering, without a majority of the replicas',
  contexts: ['menu', 'checkout', 'tip', 'orders', 'details'],
  bindings: choices.map(([choice, label]) =>
    bind(...OFFER_KEYS[choice], label, { kind: 'rescue', choice }),
  ),
});

export function contextOf(state: State): Context {
  const { userQuestion, help, inside, replicas, prompt, focus, screen, shop } = state;
  if (userQuestion !== null) return 'user';
  if (help !== null) return 'help';
  if (inside !== null) return 'inside';
  if (replicas !== null) return 'replicas';
  if (prompt !== null) return 'prompt';
  if (screen === 'shop' && shop !== null) {
    const { page } = shop;
    return page === 'checkout' && chosenRow(shop).kind === 'tip' ? 'tip' : page;
  }
  return focus;
}

/** Lists the active bindings. If a key has two, the first wins. */
export function bindingsIn(state: State): Binding[] {
  const context = contextOf(state);
  return keymapOf(state)
    .filter(({ contexts, isActive }) => contexts.includes(context) && isActive?.(state) !== false)
    .flatMap(({ bindings }) => bindings);
}

const TEXT_CONTEXTS: readonly Context[] = ['form', 'prompt', 'details', 'tip', 'user'];

/** Whether a text field has the focus. */
export const takesText = (state: State): boolean => TEXT_CONTEXTS.includes(contextOf(state));

/** Returns the action of a key in this state, or null. */
export function actionOf(key: Key, state: State): KeyAction | null {
  const found = bindingsIn(state).find(({ keys }) => keys.includes(key.name));
  if (found !== undefined) return found.action;
  if (state.shop?.cancelling != null) return { kind: 'keep-order' };
  if (!takesText(state) || /^\p{Control}?$/u.test(key.character)) return null;
  return { kind: 'edit', edit: { kind: 'insert', text: key.character } };
}

const SWITCH = { kind: 'switch-screen' } as const;

/** The keys of the ordering screen. */
export const SHOP_KEYMAP: readonly Section[] = [
  {
    title: 'On the menu',
    contexts: ['menu'],
    bindings: [
      bind('enter + = right l', 'Enter, +, Right', 'add one to the cart', quantity(1), 'add'),
      bind('- left h', '-, Left', 'remove one', quantity(-1), 'less'),
      bind('x delete backspace', 'x, Delete', 'remove this dish', quantity('none')),
      bind('S-x', 'X', 'empty the cart', { kind: 'empty-cart' }),
      bind('/', '/', 'show only dishes that contain a text', { kind: 'open-filter' }, 'search'),
    ],
  },
  {
    title: 'At the checkout',
    contexts: ['checkout'],
    bindings: [
      bind(
        'enter space',
        'Enter',
        'select this delivery; place the order',
        { kind: 'run' },
        'choose',
      ),
    ],
  },
  {
    title: 'At the tip',
    contexts: ['tip'],
    bindings: [
      bind('enter', 'Enter', 'confirm the tip', { kind: 'run' }, 'confirm'),
      bind('up', 'Up', 'back to delivery', move(-1, 'line')),
      bind('down', 'Down', 'on to the address', move(1, 'line')),
    ],
  },
  {
    title: 'In my orders',
    contexts: ['orders'],
    bindings: [
      bind('x delete', 'x, Delete', 'cancel this order', { kind: 'cancel-order' }, 'cancel it'),
    ],
  },
  {
    title: 'In my details',
    contexts: ['details'],
    bindings: [
      bind('enter', 'Enter', 'save the details', { kind: 'run' }, 'save'),
      bind('up', 'Up', 'previous field', move(-1, 'line')),
      bind('down', 'Down', 'next field', move(1, 'line')),
    ],
  },
  {
    title: 'When ordering, outside text fields',
    contexts: ['menu', 'checkout', 'orders'],
    bindings: [
      bind('1', '1', 'to the menu', { kind: 'go', page: 'menu' }),
      bind('2', '2', 'to the checkout', { kind: 'go', page: 'checkout' }),
      bind('3', '3', 'to my orders', { kind: 'go', page: 'orders' }),
      bind('4', '4', 'to my details', { kind: 'go', page: 'details' }),
      bind('r', 'r', 'reload', { kind: 'refresh' }),
      bind('u', 'u', 'switch to another user code', { kind: 'switch-user' }, 'user'),
      bind('a', 'a', 'all operations, and the gossip of the replicas', SWITCH, 'operations'),
      bind('s', 's', REPLICAS, { kind: 'open-replicas' }, 'replicas'),
      bind('i', 'i', INSIDE, OPEN_INSIDE, 'inside'),
      bind('?', '?', 'this help', { kind: 'toggle-help' }, 'help'),
      bind('q', 'q', 'quit', { kind: 'quit' }, 'quit'),
    ],
  },
  {
    title: 'When ordering',
    contexts: ['menu', 'checkout', 'tip', 'orders', 'details'],
    bindings: [
      bind('tab', 'Tab', 'next field of the form, next page', { kind: 'step', by: 1 }, 'next'),
      bind('S-tab', 'Shift-Tab', 'previous field, previous page', { kind: 'step', by: -1 }),
      bind('escape', 'Esc', 'back', { kind: 'back' }, 'back'),
      bind('f1', 'F1', 'this help', { kind: 'toggle-help' }, 'help'),
      bind('f2', 'F2', LEVEL, { kind: 'cycle-level' }),
      bind('f4', 'F4', 'all operations', SWITCH, 'operations'),
      bind('f5', 'F5', REPLICAS, { kind: 'open-replicas' }, 'replicas'),
      bind('f6', 'F6', INSIDE, OPEN_INSIDE, 'inside'),
    ],
  },
  {
    title: 'At the user code',
    contexts: ['user'],
    bindings: [
      bind('enter', 'Enter', 'continue with this code', { kind: 'run' }, 'continue'),
      bind('escape', 'Esc', 'stay the same user', { kind: 'back' }),
    ],
  },
  {
    title: 'From all operations to ordering',
    contexts: ['operations', 'results', 'log'],
    bindings: [bind('a', 'a', 'to the ordering screen', SWITCH, 'order')],
  },
  {
    title: 'From all operations to ordering, also in text fields',
    contexts: ['operations', 'form', 'results', 'log'],
    bindings: [bind('f4', 'F4', 'to the ordering screen', SWITCH, 'order')],
  },
];

function quantity(by: 1 | -1 | 'none'): KeyAction {
  return { kind: 'quantity', by };
}
