/** Loads the schemas of the operations' arguments from the front end's OpenAPI document. */

import type { OperationDescription } from '../../../browser.js';
import { type Definitions, fieldOf, type Part, type Schema } from '../fields.js';

interface Route {
  readonly post: {
    readonly requestBody: {
      readonly content: { readonly 'application/json': { readonly schema: Schema } };
    };
  };
}

export interface OpenApi {
  readonly paths: Readonly<Record<string, Route>>;
  readonly components: { readonly schemas: Definitions };
}

const TIMEOUT_MS = 5000;

/** Returns null if the document cannot be had, as behind a proxy that passes on only the page and its WebSocket. */
export async function loadOpenApi(token: string | undefined): Promise<OpenApi | null> {
  try {
    const headers = token === undefined ? {} : { authorization: `Bearer ${token}` };
    const response = await fetch('v1/openapi.json', {
      headers,
      signal: AbortSignal.timeout(TIMEOUT_MS),
    });
    return response.ok ? ((await response.json()) as OpenApi) : null;
  } catch {
    return null;
  }
}

/** An argument without a schema gets a field for text or JSON. */
export function partsOf(api: OpenApi | null, operation: OperationDescription): Part[] {
  const body = api?.paths[`/v1/${operation.kind}/${operation.name}`]?.post.requestBody;
  const { properties = {} } = body?.content['application/json'].schema ?? {};
  return operation.arguments.map(({ name, reads, type, required }) => {
    const schema = properties[name] ?? {
      description: type,
      ...(reads === 'string' && { type: 'string' }),
    };
    return [name, fieldOf(schema, api?.components.schemas ?? {}, required)];
  });
}
