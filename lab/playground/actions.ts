/** What a student or a situation can do, and the name of each action in a link. */

import {
  CLIENTS,
  type ClientName,
  type Link,
  LINKS,
  type ProcessName,
  REPLICAS,
  type ReplicaName,
} from './cast.js';

export const STARS = [1, 2, 3, 4, 5] as const;

/** The hours of the evening at which the show can start. */
export const HOURS = [6, 7, 8, 9] as const;

export type ClientAction =
  | { readonly verb: 'rate'; readonly client: ClientName; readonly stars: number }
  | { readonly verb: 'schedule'; readonly client: ClientName; readonly hour: number }
  /** `fresh` is a fresh read, `take` buys a ticket, and `forget` discards the client's timestamp. */
  | { readonly verb: 'read' | 'fresh' | 'take' | 'forget'; readonly client: ClientName };

export type Action =
  | ClientAction
  | { readonly verb: 'hold' | 'cut' | 'open'; readonly link: Link }
  /** `destroy` also loses the disk. Only a situation does that. */
  | { readonly verb: 'kill' | 'start' | 'snapshot' | 'destroy'; readonly replica: ReplicaName }
  | { readonly verb: 'gossip'; readonly value: 'on' | 'off' }
  /** `message` is the id of a trip. */
  | { readonly verb: 'drop'; readonly message: number };

export type Verb = Action['verb'];

/** Returns a name such as `rate.Ann.4` or `cut.fe-1.rm-2`. */
export function nameOfAction(action: Action): string {
  const { verb, ...rest } = action;
  const details = 'stars' in rest ? [rest.stars] : 'hour' in rest ? [rest.hour] : [];
  const subject =
    'value' in rest ? [rest.value] : 'message' in rest ? [rest.message] : processesOf(action);
  return [verb, ...subject, ...details].join('.');
}

export function processesOf(action: Action): readonly ProcessName[] {
  if ('client' in action) return [action.client];
  if ('link' in action) return action.link;
  return 'replica' in action ? [action.replica] : [];
}

/** All actions of a student, apart from dropping a message. */
export const ALL_ACTIONS: readonly Action[] = [
  ...CLIENTS.flatMap((client): Action[] => [
    ...STARS.map((stars) => ({ verb: 'rate', client, stars }) as const),
    ...HOURS.map((hour) => ({ verb: 'schedule', client, hour }) as const),
    ...(['read', 'fresh', 'take', 'forget'] as const).map((verb) => ({ verb, client })),
  ]),
  ...LINKS.flatMap((link) => (['hold', 'cut', 'open'] as const).map((verb) => ({ verb, link }))),
  ...REPLICAS.flatMap((replica) =>
    (['kill', 'start', 'snapshot'] as const).map((verb) => ({ verb, replica })),
  ),
  ...(['on', 'off'] as const).map((value) => ({ verb: 'gossip', value }) as const),
];

const BY_NAME = new Map(ALL_ACTIONS.map((action) => [nameOfAction(action), action]));

export function actionNamed(name: string): Action | undefined {
  const [, message] = /^drop\.(\d{1,6})$/.exec(name) ?? [];
  return message === undefined ? BY_NAME.get(name) : { verb: 'drop', message: Number(message) };
}
