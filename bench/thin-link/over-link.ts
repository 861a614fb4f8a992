/** Gives one measurement a link beside its servers. */

import type { PeerInit } from '../beside/peer.js';
import { withServers } from '../beside/with-servers.js';
import { type Shape, ShapedLink } from './shaped-link.js';

export function overLink<Result>(
  shape: Shape,
  measure: (init: PeerInit, link: ShapedLink) => Promise<Result>,
): Promise<Result> {
  const link = new ShapedLink(shape);
  return withServers((init) => measure(init, link)).finally(() => link.close());
}
