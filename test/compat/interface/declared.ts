/** Lists the parts of the public interface that tables in the code declare. */

import { LAB_COMMANDS } from '../../../lab/commands/index.js';
import { ERROR_CODES, type ErrorCode } from '../../../src/base/errors.js';
import { syntaxOf } from '../../../src/platform/flags/options.js';
import { FRONTEND_METRICS } from '../../../src/server/frontend/metrics.js';
import { STATUS_OF } from '../../../src/server/http/answers.js';
import { openApiOf } from '../../../src/server/http/openapi.js';
import { REPLICA_METRICS } from '../../../src/server/replica/metrics.js';
import { services } from '../../../src/services/registry.js';
import { loadAll, tableOf } from '../../../src/tools/cli/command.js';
import { withOperations } from '../../../src/tools/commands/completion.js';
import { COMMANDS } from '../../../src/tools/commands/index.js';
import { filesIn, read } from '../../docs/pages.js';

interface Parameter {
  readonly $ref?: string;
  readonly in?: string;
  readonly name?: string;
}

interface OpenApi {
  readonly paths: Record<string, Record<string, { readonly parameters?: readonly Parameter[] }>>;
  readonly components: { readonly parameters: Record<string, Parameter> };
}

async function commandLines(): Promise<string[]> {
  const commands = await loadAll({ ...COMMANDS, ...LAB_COMMANDS });
  return commands.flatMap(([name, command]) =>
    [...services.values()].flatMap((service) => {
      const words = withOperations(name, syntaxOf(tableOf(command, service)));
      const positional = words.filter(({ kind }) => kind !== 'flag');
      const facts = words.flatMap((word) => {
        const usage =
          word.kind === 'flag'
            ? `${word.name}${word.placeholder === null ? '' : ' VALUE'}`
            : `argument ${positional.indexOf(word) + 1}`;
        return [
          usage,
          ...(word.isRequired ? [] : [`${usage}: optional`]),
          ...word.suggestions.map((value) => `${usage}: "${value}"`),
        ];
      });
      return [`command ${name}`, ...facts.map((fact) => `command ${name} ${fact}`)];
    }),
  );
}

function routeLines({ paths, components }: OpenApi): string[] {
  return Object.entries(paths).flatMap(([path, methods]) =>
    Object.entries(methods).flatMap(([method, { parameters = [] }]) =>
      parameters.map((each) => {
        const parameter = components.parameters[each.$ref?.split('/').at(-1) ?? ''] ?? each;
        return `route ${method} ${path.replace(/^(\/v1\/\w+\/).+/, '$1NAME')}: ${parameter.in} ${parameter.name}`;
      }),
    ),
  );
}

const serviceLines = (): string[] =>
  [...services.values()].flatMap((service) => [
    ...routeLines(openApiOf(service) as unknown as OpenApi),
    ...service.operations.flatMap((operation) => {
      const line = `service ${service.name} ${operation.kind} ${operation.name}`;
      return [line, ...operation.arguments.map(({ name }) => `${line}: ${name}`)];
    }),
  ]);

const metricLines = (): string[] =>
  Object.entries({
    frontend: FRONTEND_METRICS,
    replica: REPLICA_METRICS,
  }).flatMap(([role, metrics]) =>
    metrics.flatMap(({ name, type, labels }) =>
      [type, ...labels.map((label) => `label ${label}`)].map(
        (fact) => `metric ${role} ${name}: ${fact}`,
      ),
    ),
  );

const errorLines = (): string[] =>
  Object.entries(ERROR_CODES).map(
    ([code, { definite, retriable, exitStatus }]) =>
      `error ${code}: HTTP ${STATUS_OF[code as ErrorCode]}, exit ${exitStatus}, definite ${definite}, retriable ${retriable}`,
  );

function variableLines(): string[] {
  const code = filesIn('src', '.ts').map(read).join('\n');
  const documented = read('docs/reference/cli.md').match(/HEARSAY_\w+/g) ?? [];
  return documented.filter((name) => code.includes(`'${name}'`)).map((name) => `variable ${name}`);
}

export const declaredLines = async (): Promise<string[]> => [
  ...(await commandLines()),
  ...serviceLines(),
  ...metricLines(),
  ...errorLines(),
  ...variableLines(),
  ...Array.from(read('deploy/alerts.yml').matchAll(/alert: (\w+)/g), ([, name]) => `alert ${name}`),
];
