/** Figures of a front end, for /metrics. */

import type { FrontendState } from '../../frontend/state.js';
import type { FrontendFigures } from './frontend-components.js';
import type { Links } from '../../runtime/links.js';

export function figuresOf(
  { pending, sentBack, replicaByLink, known, replicas }: FrontendState,
  { sent: { frames, messages, bytes }, size }: Pick<Links, 'sent' | 'size'>,
): FrontendFigures {
  return {
    pendingRequests: pending.size,
    updatesSentBack: sentBack,
    connections: size,
    reachableReplicas: replicaByLink.size,
    members: (known?.configuration.members ?? []).map(({ name }) => ({
      name,
      isConnected: (replicas.get(name)?.link ?? null) !== null,
    })),
    framesSent: frames,
    messagesSent: messages,
    bytesToClients: bytes.client,
    bytesToReplicas: bytes.replica,
  };
}
