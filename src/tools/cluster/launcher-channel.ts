/** A child's end of the IPC channel to its launcher. */

import { HearsayError } from '../../base/errors.js';
import type { Inspection } from '../../base/inspection.js';
import type { Disturbed } from '../../client/api.js';
import type {
  BranchEventChannel,
  Disturbance,
  FollowDisturbance,
  InspectProcess,
} from '../../platform/ports/disturbance.js';
import { Questions } from '../../platform/runtime/questions.js';
import type { ControlAction, TraceEvent } from '../../wire/messages.js';
import type { ChildMessage, ControlReply, Inspected, LauncherMessage } from './child-process.js';

export type IpcChannel = Pick<NodeJS.Process, 'connected' | 'on' | 'send'>;

/** A branch sends its events in batches, and drops the events that exceed a batch. */
const EVENTS_MS = 50;
const EVENTS_MAX = 500;

export class LauncherChannel {
  readonly #process: IpcChannel;
  readonly #questions = new Questions<ControlReply>();
  readonly #inspections = new Questions<Inspected>();
  readonly #followers: ((disturbance: Disturbance) => void)[] = [];
  readonly #unsentEvents: TraceEvent[] = [];
  #onEvent: (event: TraceEvent) => void = () => {};
  #disturbance: Disturbance | null = null;
  #onBegin: (words: readonly string[]) => void = () => {};
  /** Resolves with the command line of a standby. */
  readonly begun = new Promise<readonly string[]>((resolve) => {
    this.#onBegin = resolve;
  });
  #position: () => string | null = () => null;
  #inspection: () => Inspection | null = () => null;

  constructor(process: IpcChannel) {
    this.#process = process;
    process.on('message', (message) => this.#onMessage(message as LauncherMessage));
  }

  tell(message: ChildMessage): Promise<void> {
    return new Promise((resolve) => {
      if (this.#process.connected) this.#process.send?.(message, () => resolve());
      else resolve();
    });
  }

  onGone(listener: () => void): void {
    // The launcher may have died while this program was loading.
    if (this.#process.connected) this.#process.on('disconnect', listener);
    else listener();
  }

  answerPositions(position: () => string | null): void {
    this.#position = position;
  }

  answerInspections(inspection: () => Inspection | null): void {
    this.#inspection = inspection;
  }

  readonly inspect: InspectProcess = async (name) =>
    (await this.#inspections.ask((id) => void this.tell({ kind: 'inspect', id, name }))).inspection;

  readonly followDisturbance: FollowDisturbance = (listener) => {
    this.#followers.push(listener);
    // The caller may still be in its constructor.
    queueMicrotask(() => {
      if (this.#disturbance !== null) listener(this.#disturbance);
    });
  };

  readonly branchEvents: BranchEventChannel = {
    send: (event) => {
      const unsent = this.#unsentEvents;
      if (unsent.length >= EVENTS_MAX || unsent.push(event) > 1) return;
      setTimeout(
        () => void this.tell({ kind: 'events', events: unsent.splice(0) }),
        EVENTS_MS,
      ).unref();
    },
    follow: (listener) => {
      this.#onEvent = listener;
    },
  };

  /**
   * Asks the launcher to inject or undo a fault. Rejects with HearsayError INVALID if the launcher
   * refuses.
   */
  readonly control = async (name: string, action: ControlAction): Promise<Disturbed> => {
    const { disturbed, problem } = await this.#questions.ask(
      (id) => void this.tell({ kind: 'control', id, name, action }),
    );
    if (problem !== null) throw new HearsayError('INVALID', problem);
    return disturbed;
  };

  #onMessage(message: LauncherMessage): void {
    if (message.kind === 'controlled') {
      this.#questions.end(message.id, message);
      return;
    }
    if (message.kind === 'events') {
      for (const event of message.events) this.#onEvent(event);
      return;
    }
    if (message.kind === 'inspected') return void this.#inspections.end(message.id, message);
    if (message.kind === 'inspect')
      return void this.tell({ kind: 'inspected', id: message.id, inspection: this.#inspection() });
    if (message.kind === 'begin') return this.#onBegin(message.words);
    if (message.kind === 'ask-position') {
      void this.tell({ kind: 'position', position: this.#position() });
      return;
    }
    this.#disturbance = message;
    for (const follower of this.#followers) follower(message);
  }
}
