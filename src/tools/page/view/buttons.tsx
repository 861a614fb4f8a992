/** The buttons that inject and undo faults. */

import { useEffect, useState } from 'preact/hooks';
import type { ControlAction } from '../../../wire/messages.js';
import type { Cluster } from './cluster.js';

type Button = readonly [action: ControlAction, words: string, about: string];

/** Faults that one button turns on and off. */
const SWITCHES = {
  silent: [
    ['gossip-off', 'Mute', 'stops its gossip; peers still fetch records on demand'],
    ['gossip-on', 'Unmute', 'resumes gossip and sends the backlog'],
  ],
  cutOff: [
    ['cut-off', 'Cut off', 'partitions it from the processes that are not cut off'],
    ['connect', 'Connect', 'ends the partition'],
  ],
} as const;
const RESUME = ['resume', 'Resume', 'unfreezes the process'] as const;
const START = ['start', 'Start', 'restarts the process'] as const;

/** Shows the fault buttons of a process, if a launcher started it. */
export function Buttons({
  cluster,
  name,
  breaks = [],
  start = START,
  switches,
}: {
  cluster: Cluster;
  name: string;
  breaks?: readonly Button[];
  start?: Button;
  switches: readonly (keyof typeof SWITCHES)[];
}) {
  const [problem, setProblem] = useState<string | null>(null);
  // The error of a lost connection ends with its cause.
  useEffect(() => setProblem(null), [cluster.isCurrent]);
  const { disturbed } = cluster;
  if (disturbed === null || !cluster.isCurrent || !cluster.controls(name)) return null;
  const button = ([action, words, about]: Button, isUndoing: boolean) => (
    <button
      type="button"
      title={about}
      class={isUndoing ? 'on' : ''}
      onClick={() => {
        const done = cluster.control(name, action).then(
          () => setProblem(null),
          (error: unknown) => setProblem(error instanceof Error ? error.message : String(error)),
        );
        void done.then(cluster.look);
      }}
    >
      {words}
    </button>
  );
  const held = disturbed.held[name];
  return (
    <>
      <div class="buttons">
        {held !== undefined
          ? button(held === 'pause' ? RESUME : start, true)
          : [
              ...breaks.map((each) => button(each, false)),
              ...switches.map((each) => {
                const isOn = disturbed[each].includes(name);
                return button(SWITCHES[each][isOn ? 1 : 0], isOn);
              }),
            ]}
      </div>
      {problem === null ? null : <p class="problem">{problem}</p>}
    </>
  );
}
