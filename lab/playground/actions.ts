/** What a student or a situation can do, and the name of each action in a link. */

import { CLIENTS, type ClientName, type Link, LINKS, REPLICAS, type ReplicaName } from './cast.js';

export const STARS = [1, 2, 3, 4, 5] as const;

export type ClientAction =
  | { readonly verb: 'rate'; readonly client: ClientName; readonly stars: number }
  /** `take` buys a ticket, and `forget` discards the client's timestamp. */
  | { readonly verb: 'read' | 'take' | 'forget'; readonly client: ClientName };

export type Action =
  | ClientAction
  | { readonly verb: 'hold' | 'cut' | 'open'; readonly link: Link }
  | { readonly verb: 'kill' | 'start' | 'snapshot'; readonly replica: ReplicaName }
  | { readonly verb: 'gossip'; readonly value: 'on' | 'off' };

/** Returns a name such as `rate.Ann.4` or `cut.fe-1.rm-2`. */
export function nameOfAction(action: Action): string {
  if (action.verb === 'rate') return `rate.${action.client}.${action.stars}`;
  if ('client' in action) return `${action.verb}.${action.client}`;
  if ('link' in action) return `${action.verb}.${action.link.join('.')}`;
  return `${action.verb}.${'replica' in action ? action.replica : action.value}`;
}

export const ALL_ACTIONS: readonly Action[] = [
  ...CLIENTS.flatMap((client): Action[] => [
    ...STARS.map((stars) => ({ verb: 'rate', client, stars }) as const),
    ...(['read', 'take', 'forget'] as const).map((verb) => ({ verb, client })),
  ]),
  ...LINKS.flatMap((link) => (['hold', 'cut', 'open'] as const).map((verb) => ({ verb, link }))),
  ...REPLICAS.flatMap((replica) =>
    (['kill', 'start', 'snapshot'] as const).map((verb) => ({ verb, replica })),
  ),
  ...(['on', 'off'] as const).map((value) => ({ verb: 'gossip', value }) as const),
];
