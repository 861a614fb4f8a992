/** Drives an unpatched Firefox through WebDriver BiDi. Playwright sends commands that Debian's Firefox lacks. */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { WebSocket } from 'ws';
import { until } from '../processes/until.js';
import type { Browser, Launch, Tab } from './browser.js';

const PREFERENCES = {
  'browser.sessionstore.resume_from_crash': false,
  'toolkit.startup.max_resumed_crashes': -1,
  // Otherwise Firefox evaluates an expression again after a reload, which would queue its updates twice.
  'remote.retry-on-abort': false,
};

const ENTER = '\uE007';

type Incoming =
  | { readonly type: 'success'; readonly id: number; readonly result: unknown }
  | { readonly type: 'error'; readonly id: number; readonly message: string }
  | {
      readonly type: 'event';
      readonly params: Readonly<Record<'type' | 'level' | 'text', string>>;
    };

type Evaluated<Value> =
  | { readonly type: 'success'; readonly result: { readonly value: Value } }
  | { readonly type: 'exception'; readonly exceptionDetails: { readonly text: string } };

type Send = <Result>(method: string, params: object) => Promise<Result>;

/** A tab that a test can use as a person does. */
export interface InputTab extends Tab {
  click(x: number, y: number, count: number): Promise<unknown>;
  /** A line break presses Enter. */
  type(text: string): Promise<unknown>;
  resize(viewport: { width: number; height: number }): Promise<unknown>;
}

export interface Firefox extends Browser {
  newTab(): Promise<InputTab>;
}

export async function launchFirefox({ program, profile, onException }: Launch): Promise<Firefox> {
  mkdirSync(profile, { recursive: true });
  const lines = Object.entries(PREFERENCES).map(([name, on]) => `user_pref("${name}", ${on});\n`);
  writeFileSync(join(profile, 'user.js'), lines.join(''));
  const child = spawn(program, ['--headless', '--remote-debugging-port=0', '--profile', profile], {
    detached: true,
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  const killAtExit = (): void => void child.kill('SIGKILL');
  process.once('exit', killAtExit);
  const ended = once(child, 'exit').then(() => void process.off('exit', killAtExit));
  let log = '';
  child.stderr.setEncoding('utf8').on('data', (text: string) => (log += text));
  const address = (): string | undefined => /BiDi listening on (\S+)\n/.exec(log)?.[1];
  await until('Firefox to listen', async () => {
    if (child.exitCode !== null) throw new Error(`Firefox exited: ${log}`);
    return address() !== undefined;
  });
  const send = await openSession(`${address()}/session`, onException);
  return {
    pid: child.pid as number,
    ended,
    newTab: () => openTab(send),
    async quit() {
      // Firefox may exit before it replies.
      await send('browser.close', {}).catch(() => {});
      await ended;
    },
  };
}

async function openSession(url: string, onException: Launch['onException']): Promise<Send> {
  const socket = new WebSocket(url);
  const open = new Map<number, { resolve(result: unknown): void; reject(error: Error): void }>();
  let lastId = 0;
  socket.on('message', (data: Buffer) => {
    const incoming = JSON.parse(data.toString()) as Incoming;
    if (incoming.type === 'event') {
      const { type, level, text } = incoming.params;
      // Firefox reports a failed connection in the same way as an exception.
      if (type === 'javascript' && level === 'error' && !/wss?:\/\//.test(text)) onException(text);
      return;
    }
    if (incoming.type === 'success') open.get(incoming.id)?.resolve(incoming.result);
    else open.get(incoming.id)?.reject(new Error(incoming.message));
    open.delete(incoming.id);
  });
  // `close` follows every error.
  socket.on('error', () => {});
  socket.on('close', () => open.forEach((call) => call.reject(new Error('Firefox has ended'))));
  await once(socket, 'open');
  const send: Send = (method, params) =>
    new Promise((resolve, reject) => {
      open.set(++lastId, { resolve, reject });
      socket.send(
        JSON.stringify({ id: lastId, method, params }),
        (error) => error && reject(error),
      );
    });
  // Tests make their own certificates.
  await send('session.new', { capabilities: { alwaysMatch: { acceptInsecureCerts: true } } });
  await send('session.subscribe', { events: ['log.entryAdded'] });
  return send;
}

async function openTab(send: Send): Promise<InputTab> {
  const { context } = await send<{ context: string }>('browsingContext.create', { type: 'tab' });
  const perform = (type: string, actions: readonly object[]) =>
    send('input.performActions', { context, actions: [{ type, id: type, actions }] });
  const press = ['pointerDown', 'pointerUp'].map((type) => ({ type, button: 0 }));
  return {
    click: (x, y, count) =>
      perform('pointer', [
        { type: 'pointerMove', x, y },
        ...Array.from({ length: count }, () => press).flat(),
      ]).then(
        // Otherwise a quick next click would count as a further click of this one.
        () => send('input.releaseActions', { context }),
      ),
    type: (text) =>
      perform(
        'key',
        Array.from(text.replaceAll('\n', ENTER)).flatMap((value) => [
          { type: 'keyDown', value },
          { type: 'keyUp', value },
        ]),
      ),
    resize: (viewport) => send('browsingContext.setViewport', { context, viewport }),
    goto: (url) => send('browsingContext.navigate', { context, url, wait: 'complete' }),
    reload: () => send('browsingContext.reload', { context, wait: 'complete' }),
    async evaluate<Value>(expression: string) {
      const params = { expression, target: { context }, awaitPromise: true };
      const evaluated = await send<Evaluated<Value>>('script.evaluate', params);
      if (evaluated.type === 'exception') throw new Error(evaluated.exceptionDetails.text);
      return evaluated.result.value;
    },
  };
}
