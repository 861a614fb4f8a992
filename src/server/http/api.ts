/** Routes the HTTP API: queries and updates as JSON, for programs in any language. */

import { HearsayError } from '../../base/errors.js';
import type { OperationDescription } from '../../base/operation-description.js';
import type { HttpAnswer, HttpRequest, HttpService } from '../../ports/transport.js';
import {
  argumentsIn,
  type HttpOptions,
  expectOpen,
  readArguments,
  readOptions,
  userOf,
  whileAuthorized,
} from './request.js';
import { errorAnswer, isEventSource, jsonAnswer, reconnectAnswer } from './answers.js';
import { type CallInit, Calls } from './calls.js';
import { openApiOf } from './openapi.js';

type Route = 'query' | 'update' | 'lookup' | 'watch';

const OPTIONS: Readonly<Record<Route, readonly (keyof HttpOptions)[]>> = {
  query: ['user', 'consistency', 'timeoutMs', 'copies'],
  update: ['user', 'minCopies', 'timeoutMs', 'minZones', 'copies'],
  lookup: ['user', 'timeoutMs'],
  watch: ['args', 'lastEventId', 'user', 'consistency'],
};

const KINDS: Readonly<Record<Route, OperationDescription['kind']>> = {
  query: 'query',
  update: 'update',
  lookup: 'update',
  watch: 'query',
};

/** What the path `/v1/ROUTE/NAME` addresses. */
interface Target {
  readonly route: Route;
  readonly name: string;
  readonly operation: OperationDescription | undefined;
}

const isRoute = (what: string): what is Route => Object.hasOwn(OPTIONS, what);

export class Api implements HttpService {
  readonly path = '/v1';
  readonly #init: CallInit;
  readonly #calls: Calls;
  /** By path. */
  readonly #targets = new Map<string, Target>();

  constructor(init: CallInit) {
    this.#init = init;
    this.#calls = new Calls(init);
    for (const operation of init.service.operations) {
      const { name, kind } = operation;
      for (const route of Object.keys(KINDS).filter(isRoute)) {
        if (KINDS[route] === kind)
          this.#targets.set(`/v1/${route}/${name}`, { route, name, operation });
      }
    }
  }

  /** Ends all watched queries. */
  close(): void {
    this.#calls.close();
  }

  async answer(request: HttpRequest): Promise<HttpAnswer> {
    try {
      const target = this.#targets.get(request.path) ?? unknownTarget(request.path);
      if (target === null) return this.#answerOther(request);
      const { route, name, operation } = target;
      const allowed = route === 'watch' ? 'GET' : 'POST';
      if (!isMethod(request, allowed)) return wrongMethod(request, allowed);
      const options = readOptions(request.query, OPTIONS[route]);
      const user = userOf(request, options.user);
      const args =
        route === 'watch' ? argumentsIn(options.args) : readArguments(await request.readBody());
      if (operation === undefined)
        return errorAnswer(unknownTo(this.#init.service, KINDS[route], name), {}, 404);
      expectOpen(request);
      if (!request.accepted()) {
        const message = 'no room for another connection: try again in 1 s';
        throw new HearsayError('OVERLOADED', message, { definite: true });
      }
      const answer = this.#calls[route]({ request, operation, args, options, user });
      return await whileAuthorized(request, answer, { mayWrite: route === 'update' });
    } catch (error) {
      if (!(error instanceof HearsayError)) throw error;
      return error.retriable && isEventSource(request)
        ? reconnectAnswer(error)
        : errorAnswer(error);
    }
  }

  /** Answers the paths that name no operation. */
  #answerOther(request: HttpRequest): HttpAnswer {
    const { path, query } = request;
    if (path !== '/v1/key' && path !== '/v1/openapi.json') {
      const message = `there is no ${path} here; /v1/openapi.json lists all routes`;
      return errorAnswer(new HearsayError('INVALID', message), {}, 404);
    }
    if (!isMethod(request, 'GET')) return wrongMethod(request, 'GET');
    userOf(request, readOptions(query, ['user']).user);
    return path === '/v1/key'
      ? this.#calls.key(request)
      : jsonAnswer(openApiOf(this.#init.service));
  }
}

/** Reads the path of an operation that the service does not have. Returns null for any other path. */
function unknownTarget(path: string): Target | null {
  const [, route = '', name = ''] = /^\/v1\/([^/]*)\/([^/]*)$/.exec(path) ?? [];
  return isRoute(route) ? { route, name, operation: undefined } : null;
}

const isMethod = ({ method }: HttpRequest, allowed: 'GET' | 'POST'): boolean =>
  method === allowed || (method === 'HEAD' && allowed === 'GET');

function wrongMethod({ path, method }: HttpRequest, allowed: 'GET' | 'POST'): HttpAnswer {
  const error = new HearsayError('INVALID', `${path} takes ${allowed}, not ${method}`);
  return errorAnswer(error, { Allow: allowed }, 405);
}

/** Returns the service's own error, which suggests similar names. */
function unknownTo(
  service: CallInit['service'],
  kind: 'query' | 'update',
  name: string,
): HearsayError {
  try {
    service.parse(kind, name, {}, '');
  } catch (error) {
    if (error instanceof HearsayError) return error;
    throw error;
  }
  return new HearsayError('INVALID', `there is no ${kind} ${name}`);
}
