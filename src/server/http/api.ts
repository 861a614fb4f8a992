/** Routes the HTTP API: queries and updates as JSON, for programs in any language. */

import { HearsayError, mayRetryRequest } from '../../base/errors.js';
import type { OperationDescription } from '../../base/operation-description.js';
import { expectSqlAccess, SQL } from '../../base/sql-query.js';
import type { HttpAnswer, HttpRequest, HttpService } from '../../platform/ports/transport.js';
import {
  argumentsIn,
  type HttpOptions,
  expectAuthorized,
  expectOpen,
  readArguments,
  readOptions,
  userOf,
  whileAuthorized,
} from './request.js';
import { errorAnswer, isEventSource, jsonAnswer, reconnectAnswer } from './answers.js';
import { type CallInit, Calls } from './calls.js';
import { openApiOf } from './openapi.js';
import type { Waves } from './waves.js';

type Route = 'query' | 'update' | 'lookup' | 'watch';

const OPTIONS: Readonly<Record<Route, readonly (keyof HttpOptions)[]>> = {
  query: ['user', 'consistency', 'timeoutMs', 'copies'],
  update: ['user', 'minCopies', 'timeoutMs', 'minZones', 'copies'],
  lookup: ['user', 'timeoutMs'],
  watch: ['args', 'lastEventId', 'user', 'consistency'],
};

/** The routes that name no operation. */
const WORDS = ['key', 'changes', 'sql', 'openapi.json'];

const isRoute = (what: string): what is Route => Object.hasOwn(OPTIONS, what);

export interface ApiInit extends CallInit {
  /** Without it, each request goes to the front end at once. */
  readonly waves?: Pick<Waves, 'join'>;
}

export class Api implements HttpService {
  readonly path = '/v1';
  readonly #init: ApiInit;
  readonly #calls: Calls;
  readonly #operations: ReadonlyMap<string, OperationDescription>;

  constructor(init: ApiInit) {
    this.#init = init;
    this.#calls = new Calls(init);
    this.#operations = new Map(init.service.operations.map((each) => [each.name, each]));
  }

  /** Ends all watched queries. */
  close(): void {
    this.#calls.close();
  }

  async answer(request: HttpRequest): Promise<HttpAnswer> {
    try {
      return await this.#route(request);
    } catch (error) {
      if (!(error instanceof HearsayError)) throw error;
      return mayRetryRequest(error.code) && isEventSource(request)
        ? reconnectAnswer(error)
        : errorAnswer(error);
    }
  }

  #route(request: HttpRequest): Promise<HttpAnswer> | HttpAnswer {
    const { path, method, query } = request;
    const [, what = '', name] = /^\/v1\/([^/]*)(?:\/([^/]*))?$/.exec(path) ?? [];
    const isWord = name === undefined;
    const isOperation = name !== undefined && isRoute(what);
    const allowed = (isOperation && what !== 'watch') || what === 'sql' ? 'POST' : 'GET';
    if (!isOperation && !(isWord && WORDS.includes(what))) {
      const message = `there is no ${path} here; /v1/openapi.json lists all routes`;
      return errorAnswer(new HearsayError('INVALID', message), {}, 404);
    }
    if (method !== allowed && !(method === 'HEAD' && allowed === 'GET')) {
      const error = new HearsayError('INVALID', `${path} takes ${allowed}, not ${method}`);
      return errorAnswer(error, { Allow: allowed }, 405);
    }
    if (isOperation) return this.#call(request, what, name);
    if (what === 'changes') return this.#changes(request);
    if (what === 'sql') return this.#sql(request);
    userOf(request, readOptions(query, ['user']).user);
    return what === 'key' ? this.#calls.key(request) : jsonAnswer(openApiOf(this.#init.service));
  }

  #changes(request: HttpRequest): Promise<HttpAnswer> {
    const options = readOptions(request.query, ['after', 'follow', 'user']);
    const user = userOf(request, options.user);
    expectRoom(request);
    return whileAuthorized(request, this.#calls.changes(request, options, user), {
      mayWrite: false,
    });
  }

  async #sql(request: HttpRequest): Promise<HttpAnswer> {
    const options = readOptions(request.query, OPTIONS.query);
    const user = userOf(request, options.user);
    expectSqlAccess(request.visitor ?? null, request.isCrossOrigin ?? false);
    const args = readArguments(await request.readBody());
    expectRoom(request);
    const answer = this.#calls.query({ request, operation: SQL, args, options, user });
    return whileAuthorized(request, answer, { mayWrite: false });
  }

  async #call(request: HttpRequest, what: Route, name: string): Promise<HttpAnswer> {
    const options = readOptions(request.query, OPTIONS[what]);
    const user = userOf(request, options.user);
    const kind = what === 'query' || what === 'watch' ? 'query' : 'update';
    const { service, frontend, waves } = this.#init;
    const operation = this.#operations.get(name);
    const args =
      what === 'watch' ? argumentsIn(options.args) : readArguments(await request.readBody());
    if (operation?.kind !== kind) {
      const error = frontend.explain({ operation: name, args }, unknownTo(service, kind, name));
      if (error.code === 'VERSION') throw error;
      return errorAnswer(error, {}, 404);
    }
    expectRoom(request);
    if (what !== 'watch') await waves?.join();
    // A client that has left meanwhile may still want its update, so only the end of the token stops the request.
    expectAuthorized(request);
    const answer = this.#calls[what]({ request, operation, args, options, user });
    return whileAuthorized(request, answer, { mayWrite: what === 'update' });
  }
}

function expectRoom(request: HttpRequest): void {
  expectOpen(request);
  if (request.accepted()) return;
  const message = 'no room for another connection: try again in 1 s';
  throw new HearsayError('OVERLOADED', message, { definite: true });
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
