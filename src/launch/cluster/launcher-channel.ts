/** A child's end of the IPC channel to its launcher. */

import { HearsayError } from '../../base/errors.js';
import type { Disturbed } from '../../client/api.js';
import type { Disturbance, FollowDisturbance } from '../../ports/disturbance.js';
import type { ControlAction } from '../../wire/messages.js';
import type { ControlReply, LauncherMessage, ChildMessage } from './child-process.js';

export type IpcChannel = Pick<NodeJS.Process, 'connected' | 'on' | 'send'>;

export class LauncherChannel {
  readonly #process: IpcChannel;
  readonly #asked = new Map<number, (answer: ControlReply) => void>();
  readonly #followers: ((disturbance: Disturbance) => void)[] = [];
  #disturbance: Disturbance | null = null;
  #next = 1;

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

  readonly followDisturbance: FollowDisturbance = (listener) => {
    this.#followers.push(listener);
    // The caller may still be in its constructor.
    queueMicrotask(() => {
      if (this.#disturbance !== null) listener(this.#disturbance);
    });
  };

  /**
   * Asks the launcher to inject or undo a fault. Rejects with HearsayError INVALID if the launcher
   * refuses.
   */
  readonly control = async (name: string, action: ControlAction): Promise<Disturbed> => {
    const id = this.#next++;
    const answered = new Promise<ControlReply>((resolve) => this.#asked.set(id, resolve));
    await this.tell({ kind: 'control', id, name, action });
    const { disturbed, trouble } = await answered;
    if (trouble !== null) throw new HearsayError('INVALID', trouble);
    return disturbed;
  };

  #onMessage(message: LauncherMessage): void {
    if (message.kind === 'controlled') {
      this.#asked.get(message.id)?.(message);
      this.#asked.delete(message.id);
      return;
    }
    this.#disturbance = message;
    for (const follower of this.#followers) follower(message);
  }
}
