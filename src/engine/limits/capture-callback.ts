/**
 * Keeps one uncaught error from the program's capture callback, which `node:domain` and the REPL use too.
 * Node.js has no getter for that callback, so only the inspector can find it in order to put it back.
 */

import { type Runtime, Session } from 'node:inspector';
import { realProcess } from '../environment/real-process.js';
import type { Undo } from '../environment/replace-global.js';

/** The variable `exceptionHandlerState` of Node.js. */
interface Handlers {
  captureFn: (() => void) | null;
}

const HANDOVER = '__hearsayHandlers';

let handlers: Handlers | null | undefined;

/** Calls `capture` in place of the program's callbacks. Does nothing if the inspector cannot find them. */
export function replaceCaptureCallback(capture: () => void): Undo {
  if (handlers === undefined) handlers = findHandlers();
  const found = handlers;
  if (found === null) return () => {};
  const { captureFn } = found;
  found.captureFn = capture;
  return () => {
    if (found.captureFn === capture) found.captureFn = captureFn;
  };
}

function findHandlers(): Handlers | null {
  let session: Session | undefined;
  try {
    session = new Session();
    session.connect();
    let objectId = '';
    // A session of this thread answers at once.
    const expression = 'process.hasUncaughtExceptionCaptureCallback';
    session.post('Runtime.evaluate', { expression }, (error, answer) => {
      if (error === null) objectId = answer.result.objectId ?? '';
    });
    for (const name of ['[[Scopes]]', '0', 'exceptionHandlerState'])
      objectId = memberOf(session, objectId, name)?.objectId ?? '';
    const functionDeclaration = `function () { process.${HANDOVER} = this; }`;
    session.post('Runtime.callFunctionOn', { objectId, functionDeclaration });
    return (Reflect.get(realProcess, HANDOVER) as Handlers | undefined) ?? null;
  } catch {
    // Bun and the permission model of Node.js have no such inspector.
    return null;
  } finally {
    Reflect.deleteProperty(realProcess, HANDOVER);
    session?.disconnect();
  }
}

function memberOf(
  session: Session,
  objectId: string,
  name: string,
): Runtime.RemoteObject | undefined {
  let member: Runtime.RemoteObject | undefined;
  session.post('Runtime.getProperties', { objectId, ownProperties: true }, (error, answer) => {
    if (error !== null) return;
    const { result, internalProperties = [] } = answer;
    member = [...result, ...internalProperties].find((each) => each.name === name)?.value;
  });
  return member;
}
