/**
 * What a front end answers to programs in other languages: queries and updates as JSON over HTTP. Sessions are
 * kept by those who ask: what one has seen comes with a request and goes with its answer (seen.ts).
 */

import { HearsayError } from '../../base/errors.js';
import type { HttpAnswer, HttpRequest, HttpService } from '../../ports/transport.js';
import { expectOpen, userOf, whileAuthorized } from './access.js';
import { errorAnswer, jsonAnswer } from './answers.js';
import { argumentsIn, type AskedOptions, readArguments, readOptions } from './asked.js';
import { type CallInit, Calls } from './calls.js';
import { isEventSource, reconnectAnswer } from './event-stream.js';
import { openApiOf } from './openapi.js';

type Asked = 'query' | 'update' | 'lookup' | 'watch';

const OPTIONS: Readonly<Record<Asked, readonly (keyof AskedOptions)[]>> = {
  query: ['user', 'consistency', 'timeoutMs'],
  update: ['user', 'minCopies', 'timeoutMs'],
  lookup: ['user', 'timeoutMs'],
  watch: ['args', 'user', 'consistency'],
};

const isAsked = (what: string): what is Asked => Object.hasOwn(OPTIONS, what);

export class Api implements HttpService {
  readonly path = '/v1';
  readonly #init: CallInit;
  readonly #calls: Calls;

  constructor(init: CallInit) {
    this.#init = init;
    this.#calls = new Calls(init);
  }

  /** Ends what would go on. */
  close(): void {
    this.#calls.close();
  }

  async answer(request: HttpRequest): Promise<HttpAnswer> {
    try {
      return await this.#route(request);
    } catch (error) {
      if (!(error instanceof HearsayError)) throw error;
      return error.retriable && isEventSource(request)
        ? reconnectAnswer(error)
        : errorAnswer(error);
    }
  }

  #route(request: HttpRequest): Promise<HttpAnswer> | HttpAnswer {
    const { path, method, query } = request;
    const [what = '', name, ...rest] = path.split('/').slice(2);
    const isWord = name === undefined;
    const isOperation = name !== undefined && rest.length === 0 && isAsked(what);
    const allowed = isOperation && what !== 'watch' ? 'POST' : 'GET';
    if (!isOperation && !(isWord && (what === 'key' || what === 'openapi.json'))) {
      const message = `there is no ${path} here; /v1/openapi.json says what there is`;
      return errorAnswer(new HearsayError('INVALID', message), {}, 404);
    }
    if (method !== allowed && !(method === 'HEAD' && allowed === 'GET')) {
      const error = new HearsayError('INVALID', `${path} takes ${allowed}, not ${method}`);
      return errorAnswer(error, { Allow: allowed }, 405);
    }
    if (isOperation) return this.#carryOut(request, what, name);
    userOf(request, readOptions(query, ['user']).user);
    return what === 'key' ? this.#calls.key(request) : jsonAnswer(openApiOf(this.#init.service));
  }

  async #carryOut(request: HttpRequest, what: Asked, name: string): Promise<HttpAnswer> {
    const options = readOptions(request.query, OPTIONS[what]);
    const user = userOf(request, options.user);
    const kind = what === 'query' || what === 'watch' ? 'query' : 'update';
    const { service } = this.#init;
    const operation = service.operations.find((each) => each.name === name && each.kind === kind);
    const args = what === 'watch' ? argumentsIn(options.args) : await readArguments(request);
    if (operation === undefined) return errorAnswer(unknownTo(service, kind, name), {}, 404);
    expectOpen(request);
    if (!request.accepted()) {
      const message = 'no room for another connection: try again in 1 s';
      throw new HearsayError('OVERLOADED', message, { definite: true });
    }
    const answer = this.#calls[what]({ request, operation, args, options, user });
    return whileAuthorized(request, answer, { mayWrite: what === 'update' });
  }
}

/** The service knows best which name was perhaps meant. */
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
