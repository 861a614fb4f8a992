/** Routes the HTTP API: queries and updates as JSON, for programs in any language. */

import { HearsayError, mayRetryRequest } from '../../base/errors.js';
import {
  NOW,
  OPERATION_NAME,
  type OperationDescription,
} from '../../base/operation-description.js';
import { SQL } from '../../base/sql-query.js';
import { NOT_PUBLIC } from '../../base/text/token-needed.js';
import type { HttpAnswer, HttpRequest, HttpService } from '../../platform/ports/transport.js';
import type { Guests } from '../frontend/guests.js';
import { ClientRate } from '../shared/client-rate.js';
import { expectOperator, expectReader } from '../shared/operator-guard.js';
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
import { type HttpCall, type CallInit, Calls } from './calls.js';
import { openApiForGuests, openApiOf } from './openapi.js';
import type { Waves } from './waves.js';

interface Route {
  readonly method: 'GET' | 'POST';
  readonly options: readonly (keyof HttpOptions)[];
  /** What the route asks of an operator, or null if every client may use it. */
  readonly operatorAction: string | null;
}

const route = (
  method: Route['method'],
  options: Route['options'],
  operatorAction: string | null = null,
): Route => ({ method, options, operatorAction });

const QUERY_OPTIONS = ['user', 'consistency', 'timeoutMs', 'copies'] as const;

/** All routes under `/v1/`. The name of an operation follows a closing slash. */
export const ROUTES = {
  'query/': route('POST', QUERY_OPTIONS),
  'update/': route('POST', ['user', 'minCopies', 'timeoutMs', 'minZones', 'copies', 'withId']),
  'lookup/': route('POST', ['user', 'timeoutMs']),
  'watch/': route('GET', ['args', 'lastEventId', 'user', 'consistency', 'timeoutMs']),
  key: route('GET', ['user']),
  'openapi.json': route('GET', ['user']),
  sql: route('POST', QUERY_OPTIONS),
  changes: route('GET', ['after', 'follow', 'user'], 'the change feed'),
};

const isRoute = (what: string): what is keyof typeof ROUTES => Object.hasOwn(ROUTES, what);

type Asked = Pick<HttpCall, 'request' | 'options' | 'user'>;

export interface ApiInit extends CallInit {
  /** The requests a second of each connection. @default no limit */
  readonly clientRate?: number | undefined;
  /** Without it, every request needs the token that the transport demands. */
  readonly guests?: Pick<Guests, 'operations' | 'expectPublic' | 'addHttpRequest'>;
  /** Without it, each request goes to the front end at once. */
  readonly waves?: Pick<Waves, 'join'>;
  /** Answers under `/v1/files/`. Returns null if the service has no file column. */
  readonly files?: ((request: HttpRequest) => Promise<HttpAnswer> | null) | undefined;
}

export class Api implements HttpService {
  readonly path = '/v1';
  readonly #init: ApiInit;
  readonly #calls: Calls;
  readonly #rate: ClientRate | null;
  readonly #operations: ReadonlyMap<string, OperationDescription>;

  constructor(init: ApiInit) {
    this.#init = init;
    this.#calls = new Calls(init);
    this.#rate = init.clientRate === undefined ? null : new ClientRate(init.clientRate);
    this.#operations = new Map(init.service.operations.map((each) => [each.name, each]));
  }

  /** Ends all watched queries. */
  close(): void {
    this.#calls.close();
  }

  async answer(request: HttpRequest): Promise<HttpAnswer> {
    try {
      this.#rate?.take(request.connection, this.#init.scheduler.monotonicMs());
      return await this.#route(request);
    } catch (error) {
      if (!(error instanceof HearsayError)) throw error;
      return mayRetryRequest(error.code) && isEventSource(request)
        ? reconnectAnswer(error)
        : errorAnswer(error);
    }
  }

  /** Lifts the demand for a token from the routes of public queries (rule A51). Throws HearsayError. */
  #asGuest(request: HttpRequest, what: string, name: string): HttpRequest {
    const { guests, scheduler } = this.#init;
    const { guest, signal } = request;
    if (guests === undefined || guest?.guestAddress === undefined) return request;
    if (what === 'query/' || what === 'watch/') guests.expectPublic(name);
    else if (what === 'update/') throw new HearsayError('UNAUTHORIZED', NOT_PUBLIC);
    else if (what !== 'openapi.json' || guests.operations.length === 0) return request;
    expectOpen(request);
    const release = guests.addHttpRequest(guest.guestAddress, scheduler.monotonicMs());
    signal.addEventListener('abort', release);
    return { ...request, objection: null, visitor: guest };
  }

  #route(given: HttpRequest): Promise<HttpAnswer> | HttpAnswer {
    const { path, method, query } = given;
    const [, what = '', name = ''] = /^\/v1\/([^/]*(?:\/|$))([^/]*)$/.exec(path) ?? [];
    const request = this.#asGuest(given, what, name);
    if (!isRoute(what)) {
      const file = path.startsWith('/v1/files/') && this.#init.files?.(request);
      if (file) return file;
      const message = `there is no ${path} here; /v1/openapi.json lists all routes`;
      return errorAnswer(new HearsayError('INVALID', message), {}, 404);
    }
    const { method: allowed, options: names, operatorAction } = ROUTES[what];
    if (method !== allowed && !(method === 'HEAD' && allowed === 'GET')) {
      const error = new HearsayError('INVALID', `${path} takes ${allowed}, not ${method}`);
      return errorAnswer(error, { Allow: allowed }, 405);
    }
    const options = readOptions(query, names);
    const asked = { request, options, user: userOf(request, options.user) };
    if (what === 'sql') expectReader(request, 'SQL');
    if (operatorAction !== null) expectOperator(request, operatorAction);
    switch (what) {
      case 'key':
        return this.#calls.key(request);
      case 'openapi.json':
        return jsonAnswer((request.guest ? openApiForGuests : openApiOf)(this.#init.service));
      case 'changes':
        return this.#changes(asked);
      case 'sql':
        return this.#sql(asked);
      case 'query/':
        return this.#call(asked, 'query', name);
      case 'update/':
        return this.#call(asked, 'update', name);
      case 'lookup/':
        return this.#call(asked, 'lookup', name);
      case 'watch/':
        return this.#call(asked, 'watch', name);
    }
  }

  #changes({ request, options, user }: Asked): Promise<HttpAnswer> {
    expectRoom(request);
    return whileAuthorized(request, this.#calls.changes(request, options, user), {
      mayWrite: false,
    });
  }

  async #sql({ request, options, user }: Asked): Promise<HttpAnswer> {
    const args = readArguments(await request.readBody());
    expectRoom(request);
    const answer = this.#calls.query({ request, operation: SQL, args, options, user });
    return whileAuthorized(request, answer, { mayWrite: false });
  }

  async #call(
    { request, options, user }: Asked,
    what: 'query' | 'update' | 'lookup' | 'watch',
    name: string,
  ): Promise<HttpAnswer> {
    const kind = what === 'query' || what === 'watch' ? 'query' : 'update';
    const { service, frontend, waves } = this.#init;
    const operation = this.#operations.get(name);
    const args =
      what === 'watch' ? argumentsIn(options.args) : readArguments(await request.readBody());
    if (operation?.kind !== kind) {
      if (what === 'update' && OPERATION_NAME.test(name) && 'idempotency-key' in request.headers) {
        // A release may have removed the operation of an update that has executed.
        expectRoom(request);
        const retry = this.#calls.update({
          request,
          operation: { ...NOW, name },
          args,
          options,
          user,
        });
        const answer = await whileAuthorized(request, retry, { mayWrite: true }).catch(
          (error: unknown) => {
            // An invalid key cannot belong to such an update.
            if (error instanceof HearsayError && error.code === 'INVALID')
              return errorAnswer(error);
            throw error;
          },
        );
        if (answer.status !== 400) return answer;
      }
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

export function expectRoom(request: HttpRequest): void {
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
