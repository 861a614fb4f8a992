/**
 * Asks from another thread whether a debugger has paused the main thread. `Debugger.enable` would report pauses too,
 * but it slows SQLite down, and makes a `debugger` statement wait although no developer is attached.
 */

import { Session } from 'node:inspector';
import { setImmediate as nextTurn } from 'node:timers/promises';

/** V8 always rejects this request. It checks first that the thread is paused, and only then the frame. */
const QUESTION = { callFrameId: '', expression: '' };
const NOT_PAUSED = /while paused/;

export type ThreadState = 'running' | 'paused' | 'unknown';

export class PauseProbe {
  /** The session of the open question. A session that stayed open would delay the exit of the process. */
  #session: Session | null = null;
  #answer: ThreadState = 'unknown';

  /** Returns a new answer, if one has arrived. A built-in function or the debugger can delay it. */
  async sample(): Promise<ThreadState> {
    this.#session ??= this.#ask();
    await nextTurn();
    const answer = this.#answer;
    this.#answer = 'unknown';
    return answer;
  }

  close(): void {
    this.#session?.disconnect();
    this.#session = null;
  }

  #ask(): Session {
    const session = new Session();
    session.connectToMainThread();
    session.post('Debugger.evaluateOnCallFrame', QUESTION, (error) => {
      this.#answer = NOT_PAUSED.test(error?.message ?? '') ? 'running' : 'paused';
      // Node.js is still delivering this answer through the session.
      setImmediate(() => this.close());
    });
    return session;
  }
}
