/** Finds the rule that explains what a front end does with a request. */

import { FRONTENDS, linkIndexOf, REPLICAS } from '../cast.js';
import type { Moment } from './clause.js';
import type { Topic } from './rules.js';

/** Returns `single` in place of a rule about two replicas, if the front end has a link to only one. */
export function unlessSingle({ host, after }: Moment, topic: Topic): Topic {
  const linked = REPLICAS.filter((to) => after.links[linkIndexOf({ from: host, to })] !== 'cut');
  return linked.length === 1 ? 'single' : topic;
}

/** Returns `late` if a front end sends a request although no client has just asked. */
export function unlessLate({ host, received }: Moment, topic: Topic): Topic {
  const kind = received?.parcel?.kind;
  const isAsked = kind === 'client-update' || kind === 'client-query';
  return isAsked || !FRONTENDS.some((name) => name === host) ? topic : 'late';
}
