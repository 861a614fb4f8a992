/**
 * Injects faults into the cluster of `hearsay up`, and tracks how far each replica has fallen behind. A replica that is
 * cut off reports nothing, so its last known timestamp stands.
 */

import { timestampForScreen } from '../../base/text/screen-names.js';
import type { ClusterStatus, Disturbed } from '../../client/api.js';
import { conditionOf, membersOf, merged } from './faults.js';
import { isRoutine } from './log/items.js';
import { noticeLine } from './log/log-pane.js';
import { movesValue } from './log/steps.js';
import { appendToLog } from './log/view.js';
import { only, type Step } from './request.js';
import type { Fault, LogLine, Replicas, State } from './state.js';

/** The keys' words for the faults, and for their results. */
const WORDS: Readonly<Record<Fault, readonly [verb: string, done: string]>> = {
  'cut-off': ['cut off', 'is cut off: it runs, but no message reaches it'],
  connect: ['connect', 'is connected again, and catches up by gossip'],
  crash: ['kill', 'is killed, and stays down until you restart it'],
  start: ['restart', 'is restarting'],
};

export function injectFault(state: State, replicas: Replicas, fault: Fault): Step {
  const { chosen: name } = replicas;
  return name === null ? only(state) : { state, requests: [{ kind: 'disturb', name, fault }] };
}

/** Reports the result of a fault in the list of replicas, and in the log. */
export function faultInjected(
  state: State,
  name: string,
  fault: Fault,
  answer: Disturbed | Error,
): State {
  const [verb, done] = WORDS[fault];
  const noted = (text: string, role: 'good' | 'bad'): State => ({
    ...state,
    replicas: state.replicas && { ...state.replicas, note: { text, role } },
  });
  if (answer instanceof Error) return noted(`cannot ${verb} ${name}: ${answer.message}`, 'bad');
  const text = `${name} ${done}`;
  const next = fault === 'cut-off' ? '. Press Esc, and run an update that it will miss.' : '';
  return appendToLog(withFaults(noted(text + next, 'good'), answer), [noticeLine(text)]);
}

export function withFaults(state: State, disturbed: Disturbed): State {
  const isAsking = state.exchanges.some(({ outcome }) => outcome.kind === 'waiting');
  const returning = isAsking ? state.faults.returning : null;
  return { ...state, faults: { ...state.faults, disturbed, returning } };
}

/** Matches the problem that a process prints about its connection to a peer. */
const LINK_PROBLEM = /^(\S+): (\S+) \(\S+\)/;

/** Marks the lines that an injected fault causes at every process. They would push its effects out of the log. */
export function markExpected({ faults }: State, lines: readonly LogLine[]): readonly LogLine[] {
  const broken = membersOf(faults).filter(
    (name) => name === faults.returning || conditionOf(faults, name) !== null,
  );
  if (broken.length === 0) return lines;
  const isExpected = ({ event, text }: LogLine): boolean => {
    if (event !== null && !['disconnected', 'asks for votes'].includes(event.event))
      return isRoutine(event);
    const names = event === null ? LINK_PROBLEM.exec(text)?.slice(1) : [event.host, event.to];
    return names?.some((name = '') => broken.includes(name)) === true;
  };
  return lines.map((line) => (isExpected(line) ? { ...line, isExpected: true } : line));
}

/** Takes the members and their value timestamps from a status. */
export function withMembers(state: State, { members }: ClusterStatus): State {
  const running = members.map(({ origin }) => origin);
  const timestamps = new Map(
    members.map(({ name, valueTS }) => {
      const known = state.faults.timestamps.get(name) ?? null;
      if (valueTS === null) return [name, known];
      const reported = timestampForScreen(valueTS);
      // A late status lacks the newest records. Any other origin that it lacks is finished.
      const open = Object.entries(known ?? {}).filter(
        ([origin]) => origin in reported || running.includes(origin),
      );
      return [name, merged(reported, Object.fromEntries(open))];
    }),
  );
  return { ...state, faults: { ...state.faults, timestamps } };
}

/** Advances the members' timestamps by their events, which arrive sooner than the next status. */
export function withExecuted(state: State, lines: readonly LogLine[]): State {
  const timestamps = new Map(state.faults.timestamps);
  for (const { event } of lines) {
    if (event?.after === undefined || !movesValue(event) || !timestamps.has(event.host)) continue;
    timestamps.set(event.host, merged(timestamps.get(event.host) ?? {}, event.after));
  }
  return { ...state, faults: { ...state.faults, timestamps } };
}
