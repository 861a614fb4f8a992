/** The process that runs the functions of `--jobs FILE`. Its crash fails only the attempts that it runs. */

import type { JobCode, JobContext } from '../../engine/service/index.js';
import { type CompiledService, moduleUrlOf } from '../service-file/compiled.js';
import { provideOwnEngine } from '../service-file/own-engine.js';
import type { FromJobs, Method, ToJobs } from './job-messages.js';
import { packError, unpackError } from './sent-errors.js';

const channel = process.send?.bind(process);
// The user's file must not take this process for a worker of its own program.
Reflect.deleteProperty(process, 'send');
const send = (message: FromJobs, onSent = (): void => {}): void => void channel?.(message, onSent);

const aborts = new Map<number, AbortController>();
const calls = new Map<number, PromiseWithResolvers<unknown>>();
let lastCall = 0;
let code: JobCode = {};

async function load(compiled: CompiledService): Promise<void> {
  provideOwnEngine(compiled.file);
  const module = (await import(moduleUrlOf(compiled))) as { readonly default?: JobCode };
  code = module.default ?? {};
  const names = Object.keys(code).filter((name) => typeof code[name] === 'function');
  send({ kind: 'loaded', names });
}

async function runJob({
  run,
  name,
  args,
  context,
}: Extract<ToJobs, { kind: 'run' }>): Promise<void> {
  const abort = new AbortController();
  aborts.set(run, abort);
  const requestOf =
    (method: Method): JobContext['query'] =>
    async (operation, given = {}) => {
      const [call, answer] = [++lastCall, Promise.withResolvers<unknown>()];
      send({ kind: 'call', run, call, method, name: operation, args: JSON.stringify(given) });
      calls.set(call, answer);
      return answer.promise;
    };
  try {
    await code[name]?.(args, {
      ...context,
      signal: abort.signal,
      query: requestOf('query'),
      update: requestOf('update'),
      finish: requestOf('finish'),
    });
    send({ kind: 'ended', run });
  } catch (error) {
    send({ kind: 'ended', run, error: packError(error) });
  }
  aborts.delete(run);
}

function onMessage(message: ToJobs): void {
  switch (message.kind) {
    case 'load':
      return void load(message.compiled);
    case 'run':
      return void runJob(message);
    case 'abort':
      return aborts.get(message.run)?.abort(unpackError(message.error));
    case 'answer': {
      const answer = calls.get(message.call);
      calls.delete(message.call);
      if (message.error === undefined) answer?.resolve(message.value);
      else answer?.reject(unpackError(message.error));
    }
  }
}

process.on('message', onMessage);
process.on('disconnect', () => process.exit(0));
process.on('uncaughtException', (error) =>
  send({ kind: 'broken', error: packError(error) }, () => process.exit(1)),
);
// Ctrl-C and systemd's stop also reach this process. The front end decides when it ends.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => {});
