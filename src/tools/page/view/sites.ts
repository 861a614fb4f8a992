/** Groups the processes of a cluster by zone. */

import type { MemberStatus } from '../../../browser.js';
import { type Cluster, hostsOf } from './cluster.js';

export interface Site {
  /** Empty for the processes without a zone. */
  readonly zone: string;
  readonly members: readonly MemberStatus[];
  readonly frontends: readonly { readonly name: string; readonly address: string | null }[];
}

const inOrder = (one: string, other: string): number =>
  one.localeCompare(other, 'en', { numeric: true });

export function sitesOf({ status, disturbed, diagram }: Cluster): Site[] {
  const { members = [], frontends: listed = [], branch } = status ?? {};
  // The front end of a branch is listed with its branch.
  const reached = listed.filter(
    ({ name }) => branch == null || !hostsOf(branch.name).includes(name),
  );
  const known = new Set([...members, ...reached].map(({ name }) => name));
  // Front ends behind a partition stay listed, so that the user can reconnect them.
  const launched = new Set([
    ...(disturbed?.cutOff ?? []),
    ...Object.keys(disturbed?.regions ?? {}),
  ]);
  const lost = [...launched].filter((name) => name.startsWith('fe-') && !known.has(name));
  const frontends = [...reached, ...lost.map((name) => ({ name, address: null }))];
  const zones = new Set([...members, ...frontends].map(({ name }) => diagram.zoneOf(name)));
  return [...zones].toSorted(inOrder).map((zone) => {
    const here = <Process extends { readonly name: string }>(all: readonly Process[]): Process[] =>
      all
        .filter(({ name }) => diagram.zoneOf(name) === zone)
        .toSorted((one, other) => inOrder(one.name, other.name));
    return { zone, members: here(members), frontends: here(frontends) };
  });
}

/** Describes the round trip from the page's front end to the nearest replica of a site. */
export function describeRoundTrip({ members }: Site): string {
  const times = members.flatMap(({ status, roundTripMs }) =>
    status.value === 'UNREACHABLE' ? [] : (roundTripMs ?? []),
  );
  return times.length === 0 ? '' : `round trip ${Math.ceil(Math.min(...times))} ms`;
}
