/**
 * Looks for another front end while the client's own leaves requests unanswered (rule H, Failover). The client keeps its
 * connection meanwhile, because its front end may be healthy, and only wait for a majority.
 */

import type { Scheduler, TimerHandle } from '../platform/ports/scheduler.js';
import type { CloseReason, Transport } from '../platform/ports/transport.js';
import { type LinkId, Links } from '../platform/runtime/links.js';
import type { ClientHello } from '../wire/messages.js';

/** Each address has this head start over the next. */
const HEAD_START_MS = 1000;
/** The last address has this long to answer. */
const LAST_MS = 3000;

const SEARCHED: CloseReason = { kind: 'normal', message: 'the search for a front end is over' };

interface SearchInit {
  readonly scheduler: Scheduler;
  readonly transport: Transport;
  readonly hello: () => ClientHello;
}

/** Greets the addresses in order, and reports the first that answers, or null. A rejection is an answer too. */
export function findAnswering(
  { scheduler, transport, hello }: SearchInit,
  addresses: readonly string[],
  onEnd: (address: string | null) => void,
): TimerHandle {
  const greeted = new Map<LinkId, string>();
  let timer: TimerHandle | null = null;
  let dialled = 0;
  let isOver = false;
  const cancel = (): void => {
    isOver = true;
    timer?.cancel();
    for (const link of greeted.keys()) links.close(link, SEARCHED);
  };
  const end = (address: string | null): null => {
    if (isOver) return null;
    cancel();
    onEnd(address);
    return null;
  };
  const links: Links = new Links({
    allowsRepeatedHello: true,
    onHello: (link) => end(greeted.get(link) ?? null),
    onRejected: (link) => end(greeted.get(link) ?? null),
    onMessage: () => {},
    onDirty: () => scheduler.soon(() => links.flush()),
  });
  const dialNext = (): void => {
    const address = addresses[dialled++];
    timer?.cancel();
    if (address === undefined) {
      timer = scheduler.after(LAST_MS - HEAD_START_MS, () => end(null));
      return;
    }
    const own = scheduler.after(HEAD_START_MS, dialNext);
    timer = own;
    transport.dial(address).then(
      (connection) => {
        const link = links.add(connection);
        if (isOver) return links.close(link, SEARCHED);
        greeted.set(link, address);
        links.send(link, hello());
      },
      () => {
        if (!isOver && timer === own) dialNext();
      },
    );
  };
  dialNext();
  return { cancel };
}
