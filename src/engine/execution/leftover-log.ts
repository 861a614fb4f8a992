/** Logs the leftovers of a service at a limited rate. */

/* oxlint-disable no-restricted-globals -- only real processes log leftovers */

import { printable } from '../../base/text/printable.js';
import type { EventSink } from '../../platform/ports/event-sink.js';
import { RealScheduler } from '../../platform/runtime/system.js';
import { ProblemLog } from '../../platform/runtime/problem-log.js';
import type { Service } from '../service/define.js';
import { faultWords } from '../../base/text/failure-text.js';
import { installDateFollower } from '../environment/followers.js';
import { containLeftovers, type LeftoverListener, titleOf } from './leftovers.js';
import { guardOwnProcess, LOADING, mayBeOfProgram } from '../environment/process-guard.js';
import { runAs } from '../environment/service-calls.js';

type Sink = Pick<EventSink, 'say'>;

/** For service code that runs outside a server, as in an import or a restore. */
const STDERR: Sink = { say: (_, line) => void process.stderr.write(`${printable(line)}\n`) };

export const withLoggedLeftovers = (service: Service, sink = STDERR): Service =>
  containLeftovers(service, logTo(sink));

/** Runs the import of a service file, whose top level may start timers and connections too. */
export function asServiceFile<Module>(load: () => Promise<Module>): Promise<Module> {
  guardOwnProcess();
  installDateFollower();
  // Loading this module creates a promise that never settles. As the service's work, it would keep the async hook on for ever.
  process.getBuiltinModule('node:stream/web');
  const { onUncaught } = logTo(STDERR);
  return runAs({ part: LOADING, operation: null, onUncaught, created: null }, load);
}

function logTo(sink: Sink): LeftoverListener {
  const problems = new ProblemLog(new RealScheduler(), sink);
  const warned = new Set<string>();
  return {
    onLeft(call, what) {
      const title = titleOf(call);
      if (warned.has(title)) return;
      warned.add(title);
      const line = `${title} left ${what} behind; it may run at several replicas and again after a restart, so follow the change feed for such work`;
      // The watchdog may terminate the current code at any point, also within a write to the log.
      queueMicrotask(() => sink.say('warn', line));
    },
    onUncaught(call, error) {
      const [place, words] = [titleOf(call), faultWords(error)];
      const whose = mayBeOfProgram(call) ? 'this program or of the service' : 'the service';
      const line = `background work of ${whose} failed: ${words} (started by ${place})`;
      problems.tell({ level: 'warn', place, words, line }, 'service');
    },
  };
}
