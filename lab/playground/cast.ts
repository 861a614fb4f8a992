/** The playground's processes, and the links between them. */

export const CLIENTS = ['Ann', 'Bob'] as const;
export const FRONTENDS = ['fe-1', 'fe-2'] as const;
export const REPLICAS = ['rm-1', 'rm-2', 'rm-3'] as const;

export type ClientName = (typeof CLIENTS)[number];
export type FrontendName = (typeof FRONTENDS)[number];
export type ReplicaName = (typeof REPLICAS)[number];
export type ProcessName = ClientName | FrontendName | ReplicaName;

export type Link = readonly [ProcessName, ProcessName];

/** A held link delays its messages. A cut link loses them, and its connection closes. */
export type LinkState = 'open' | 'held' | 'cut';

const linksBetween = (ones: readonly ProcessName[], others: readonly ProcessName[]): Link[] =>
  ones.flatMap((one) => others.map((other) => [one, other] as const));

export const LINKS: readonly Link[] = [
  ...linksBetween(CLIENTS, FRONTENDS),
  ...linksBetween(FRONTENDS, REPLICAS),
  ...linksBetween(REPLICAS, REPLICAS).filter(([one, other]) => one < other),
];

export const PROCESSES: readonly ProcessName[] = [...CLIENTS, ...FRONTENDS, ...REPLICAS];

export const isReplica = (name: string): name is ReplicaName =>
  REPLICAS.some((replica) => replica === name);

/** Returns the position in `LINKS`, for either direction. */
export const linkIndexOf = ({ from, to }: { readonly from: string; readonly to: string }): number =>
  LINKS.findIndex((link) => link.some((end) => end === from) && link.some((end) => end === to));
