/** Builds the OpenAPI 3.1 document from a service's operations. */

import { ERROR_CODES } from '../../base/errors.js';
import type { OperationDescription } from '../../base/operation-description.js';
import type { Service } from '../../engine/service/define.js';
import { SQL, STATEMENT_MS } from '../../base/sql-query.js';
import { STATUS_OF } from './answers.js';
import { fileColumnsOf } from '../../engine/merged/index.js';

type Json = Readonly<Record<string, unknown>>;

const ref = (kind: string, name: string): Json => ({ $ref: `#/components/${kind}/${name}` });

const jsonBody = (schema: Json): Json => ({ 'application/json': { schema } });

const query = (name: string, description: string, schema: Json): Json => ({
  name,
  in: 'query',
  description,
  schema,
});

const header = (name: string, description: string): Json => ({
  name,
  in: 'header',
  description,
  schema: { type: 'string' },
});

const TIMESTAMP =
  'What the session has seen: copy it from the last response, and no front end returns older data.';

const PARAMETERS = {
  user: query('user', 'Who asks.', { type: 'string' }),
  timeoutMs: query('timeoutMs', 'Timeout of the request, in ms.', {
    type: 'integer',
    minimum: 1,
    maximum: 60_000,
    default: 10_000,
  }),
  queryTimeoutMs: query('timeoutMs', 'Timeout of the query, in ms.', {
    type: 'integer',
    minimum: 1,
    maximum: 600_000,
    default: 10_000,
  }),
  consistency: query('consistency', 'Read level of the query.', {
    enum: ['auto', 'causal', 'fresh'],
    default: 'auto',
  }),
  minCopies: query('minCopies', 'Replicas that must have the update on disk.', {
    type: 'integer',
    minimum: 1,
    maximum: 2,
    default: 1,
  }),
  minZones: query('minZones', 'Zones that must have the update on disk.', {
    type: 'integer',
    minimum: 1,
    maximum: 2,
    default: 1,
  }),
  copies: query('copies', 'Durable copies that the answer waits for.', {
    type: 'integer',
    minimum: 1,
    maximum: 2,
    default: 2,
  }),
  withId: query('withId', "Adds the update's id to the answer.", {
    type: 'boolean',
    default: false,
  }),
  timestamp: header('Hearsay-Timestamp', TIMESTAMP),
  key: header(
    'Idempotency-Key',
    'A key from /v1/key. Retry with the same key at any front end, and the update takes effect once.',
  ),
};

const SCHEMAS = {
  Answer: {
    type: 'object',
    required: ['value', 'guarantee'],
    properties: { value: {}, guarantee: { enum: ['causal', 'fresh'] } },
  },
  Done: {
    type: 'object',
    required: ['result', 'copies'],
    properties: {
      result: { description: 'The result of a forced update; null for all others.' },
      copies: { type: 'integer', description: 'Replicas known to have the update on disk.' },
      id: { type: 'string', description: 'With withId: the id that apply got.' },
      repeated: {
        type: 'boolean',
        description: 'The update was answered earlier, and its result is no longer stored.',
      },
    },
  },
  Error: {
    type: 'object',
    required: ['error'],
    properties: {
      error: {
        type: 'object',
        required: ['code', 'message', 'definite'],
        properties: {
          code: { enum: Object.keys(ERROR_CODES) },
          message: { type: 'string' },
          definite: {
            type: 'boolean',
            description: 'This request has had no effect, and will have none.',
          },
        },
      },
      issues: {
        type: 'array',
        description: 'The arguments that the schema of the operation has rejected.',
        items: {
          type: 'object',
          required: ['path', 'message'],
          properties: {
            path: { type: 'array', items: { type: ['string', 'integer'] } },
            message: { type: 'string' },
          },
        },
      },
    },
  },
};

const TOKEN = { type: 'http', scheme: 'bearer', bearerFormat: 'JWT' };

const SEEN = { 'Hearsay-Timestamp': { description: TIMESTAMP, schema: { type: 'string' } } };

const RESPONSES = {
  Error: {
    description: `An error: ${Object.entries(STATUS_OF)
      .map(([code, status]) => `${code} is ${status}`)
      .join(', ')}.`,
    headers: SEEN,
    content: jsonBody(ref('schemas', 'Error')),
  },
};

const answered = (description: string, schema: Json): Json => ({
  200: { description, headers: SEEN, content: jsonBody(schema) },
  default: ref('responses', 'Error'),
});

const parameters = (...names: readonly (keyof typeof PARAMETERS)[]): readonly Json[] =>
  names.map((name) => ref('parameters', name));

/** Describes the public queries, and nothing else (rule A51). */
export const openApiForGuests = (service: Service): Json =>
  documentOf(
    service,
    service.operations.filter((each) => each.public === true),
    {},
  );

export function openApiOf(service: Service): Json {
  const paths: Record<string, Json> = {
    '/v1/key': {
      get: {
        operationId: 'key',
        summary: 'An idempotency key for one update; fetch it right before the update',
        parameters: parameters('timestamp'),
        responses: {
          200: {
            description: 'The key. A newline follows, unless the Accept header names text/plain.',
            content: { 'text/plain': { schema: { type: 'string' } } },
          },
          default: ref('responses', 'Error'),
        },
      },
    },
    '/v1/sql': {
      post: {
        operationId: 'sql',
        summary: SQL.about,
        requestBody: {
          content: jsonBody({
            type: 'object',
            properties: {
              sql: { type: 'string' },
              queryMs: { type: 'integer', minimum: STATEMENT_MS.least, maximum: STATEMENT_MS.most },
            },
            additionalProperties: false,
          }),
        },
        parameters: parameters('consistency', 'copies', 'queryTimeoutMs', 'timestamp'),
        responses: answered(
          'The value has `columns`, `rows`, `truncated` and `warnings`.',
          ref('schemas', 'Answer'),
        ),
      },
    },
    '/v1/changes': {
      get: {
        operationId: 'changes',
        summary: 'The executed updates, for administrators',
        parameters: [
          {
            name: 'after',
            in: 'query',
            description: 'The cursor of a change or of a backup.',
            schema: { type: 'string' },
          },
          {
            name: 'follow',
            in: 'query',
            description: 'Waits for new changes.',
            schema: { type: 'boolean' },
          },
        ],
        responses: {
          200: {
            description: 'One JSON object a line. A last line without `id` reports an error.',
            content: { 'application/x-ndjson': { schema: { type: 'string' } } },
          },
          default: ref('responses', 'Error'),
        },
      },
    },
  };
  if (fileColumnsOf(service.scopes).length > 0) Object.assign(paths, fileRoutes());
  return documentOf(service, service.operations, paths);
}

function documentOf(
  service: Service,
  operations: readonly OperationDescription[],
  builtInPaths: Readonly<Record<string, Json>>,
): Json {
  const paths = { ...builtInPaths };
  const schemas: Record<string, unknown> = { ...SCHEMAS };
  for (const operation of operations) {
    const { name, kind, hasLookup } = operation;
    const { body, definitions } = argumentsOf(service, operation);
    Object.assign(schemas, definitions);
    const asked = { summary: operation.about, requestBody: body };
    paths[`/v1/${kind}/${name}`] = {
      post:
        kind === 'query'
          ? {
              operationId: `query-${name}`,
              ...asked,
              parameters: parameters(
                'user',
                'consistency',
                'copies',
                'queryTimeoutMs',
                'timestamp',
              ),
              responses: answered('The answer.', ref('schemas', 'Answer')),
            }
          : {
              operationId: `update-${name}`,
              ...asked,
              parameters: parameters(
                'user',
                'minCopies',
                'minZones',
                'copies',
                'timeoutMs',
                'timestamp',
                'key',
                'withId',
              ),
              responses: answered('The update is acknowledged.', ref('schemas', 'Done')),
            },
    };
    if (kind === 'query') paths[`/v1/watch/${name}`] = { get: watchOf(operation, body) };
    if (!hasLookup) continue;
    paths[`/v1/lookup/${name}`] = {
      post: {
        operationId: `lookup-${name}`,
        summary: `The complete arguments of ${name}, for a request with an idempotency key`,
        requestBody: body,
        parameters: parameters('user', 'timeoutMs'),
        responses: answered('The arguments.', { type: 'object' }),
      },
    };
  }
  return {
    openapi: '3.1.0',
    info: { title: `hearsay: ${service.name}`, version: String(service.version) },
    // Relative to this document, so that it also holds under a proxy's sub-path.
    servers: [{ url: '..' }],
    // The empty requirement is for front ends without tokens.
    security: [{ token: [] }, {}],
    paths,
    components: {
      parameters: PARAMETERS,
      schemas,
      responses: RESPONSES,
      securitySchemes: { token: TOKEN },
    },
  };
}

/** Its arguments are those of the query, as JSON in the address. */
const watchOf = ({ name, about }: OperationDescription, { content }: Json): Json => ({
  operationId: `watch-${name}`,
  summary: `${about || 'The answer'}, each time it changes`,
  parameters: [
    ...parameters('user', 'consistency', 'queryTimeoutMs', 'timestamp'),
    {
      name: 'lastEventId',
      in: 'query',
      description: 'The id of the last event, for a client that cannot set headers.',
      schema: { type: 'string' },
    },
    { name: 'args', in: 'query', description: 'The arguments, as JSON.', content },
  ],
  responses: {
    200: {
      description: 'Server-sent events; the id of each is the Hearsay-Timestamp.',
      content: { 'text/event-stream': { schema: { type: 'string' } } },
    },
    default: ref('responses', 'Error'),
  },
});

function argumentsOf(
  service: Service,
  { name, arguments: known, hasLookup, onlyGenerates }: OperationDescription,
): { readonly body: Json; readonly definitions: Json } {
  const { schema, definitions } = hoistDefinitions(
    name,
    service.schemaOf(name) ?? { type: 'object' },
  );
  // What a lookup finds may be given as well.
  const own =
    hasLookup && onlyGenerates !== true ? { ...schema, additionalProperties: true } : schema;
  const required = known.some((each) => each.required);
  return { body: { required, content: jsonBody(own) }, definitions };
}

/** Moves the targets of a schema's references to `components`, because OpenAPI resolves `#` to the whole document. */
function hoistDefinitions(
  operation: string,
  given: Json,
): { readonly schema: Json; readonly definitions: Json } {
  const { $schema: _, $defs = {}, ...root } = given;
  const targets = new Map<unknown, unknown>([['#', root]]);
  for (const [name, schema] of Object.entries($defs as Json)) {
    targets.set(`#/$defs/${name.replaceAll('~', '~0').replaceAll('/', '~1')}`, schema);
  }
  const definitions: Record<string, unknown> = {};
  const names = new Map<unknown, string>();
  const nameOf = (reference: unknown): string => {
    const known = names.get(reference);
    if (known !== undefined) return known;
    const name = `${operation}.${names.size + 1}`;
    names.set(reference, name);
    definitions[name] = rewritten(targets.get(reference));
    return name;
  };
  const rewritten = (schema: unknown): Json =>
    JSON.parse(JSON.stringify(schema), (key, value: unknown) =>
      key === '$ref' && targets.has(value) ? `#/components/schemas/${nameOf(value)}` : value,
    ) as Json;
  return { schema: rewritten(root), definitions };
}

function fileRoutes(): Record<string, Json> {
  const schema = { type: 'string' };
  const content = { '*/*': {} };
  const failed = { default: ref('responses', 'Error') };
  const parameters = [
    ...['scope', 'hash'].map((name) => ({ name, in: 'path', required: true, schema })),
    { name: 'args', in: 'query', description: "The scope's key, as JSON.", schema },
    ref('parameters', 'user'),
  ];
  const file = {
    parameters,
    get: {
      operationId: 'download',
      summary: 'A file that a row of the scope names',
      responses: { 200: { description: 'The bytes.', content }, ...failed },
    },
    put: {
      operationId: 'upload',
      summary: 'Sends such a file, or a part of it',
      parameters: [{ name: 'Upload-Offset', in: 'header', schema: { type: 'integer' } }],
      requestBody: { content },
      responses: {
        200: { description: 'The file is durable.' },
        202: { description: 'Continue at `offset`.' },
        ...failed,
      },
    },
  };
  const post = {
    operationId: 'fileUrl',
    summary: 'A short-lived path to such a file, which needs no token',
    parameters: [{ name: 'validMs', in: 'query', schema: { type: 'integer' } }],
    responses: { 200: { description: '`path` counts until `untilMs`.' }, ...failed },
  };
  return { '/v1/files/{scope}/{hash}': file, '/v1/files/{scope}/{hash}/url': { parameters, post } };
}
