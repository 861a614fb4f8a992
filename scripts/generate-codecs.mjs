/**
 * Writes src/wire/unrolled.generated.ts from the table of messages. Run it after changing a row in FREQUENT.
 * V8 cannot optimise the one loop that serves all messages, and the page's CSP forbids generating code at run time.
 */

import { execSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { buildSync } from 'esbuild';

/** The messages that every update or query needs. */
const FREQUENT = [
  'client-update',
  'update',
  'acknowledged',
  'updated',
  'client-query',
  'query',
  'answer',
  'collected',
  'answered',
];
const OUTPUT = 'src/wire/unrolled.generated.ts';

process.chdir(fileURLToPath(new URL('..', import.meta.url)));
const [table] = buildSync({
  entryPoints: ['src/wire/messages.ts'],
  bundle: true,
  format: 'esm',
  write: false,
}).outputFiles;
const { MESSAGES } = await import(`data:text/javascript,${encodeURIComponent(table.text)}`);

function codecOf(kind) {
  const all = Object.entries(MESSAGES[kind].shape).map(([key, field], at) => ({
    key,
    at,
    ...field,
  }));
  const original = all.filter(({ since }) => !since);
  const appended = all.filter(({ since }) => since);
  const required = original.filter(({ isOptional }) => !isOptional);
  const optional = all.filter((field) => !required.includes(field));
  const encode = ({ key, since }) =>
    `${since ? `to.version >= ${since} && ` : ''}shape.${key}.encode(message.${key}, to)`;
  const read = ({ key, at, since }) =>
    since ? `count > ${at} ? shape.${key}.read(from) : undefined` : `shape.${key}.read(from)`;
  return [
    `'${kind}': ({ shape }) => ({`,
    'encode: (message, to) => {',
    // `push` would copy the list into a larger one. Newer fields come last, so `pop` removes exactly those.
    `const encoded = [${all.map(encode).join()}];`,
    ...appended.toReversed().map(({ since }) => `if (to.version < ${since}) encoded.pop();`),
    'return encoded; },',
    'read: (from) => {',
    appended.length === 0
      ? `from.fields(${all.length});`
      : `const count = from.fieldsBetween(${original.length}, ${all.length});`,
    ...all.map((field) => `const ${field.key} = ${read(field)};`),
    `const message: Writable<MessageOf<'${kind}'>> = { kind: '${kind}', ${required.map(({ key }) => key).join()} };`,
    ...optional.map(({ key }) => `if (${key} !== undefined) message.${key} = ${key};`),
    'return message; } }),',
  ].join('\n');
}

writeFileSync(
  OUTPUT,
  `/** Faster codecs for the frequent messages. Do not edit: run \`node scripts/generate-codecs.mjs\`. */

import type { Field } from './fields.js';
import type { MESSAGES, MessageKind, MessageOf } from './messages.js';

type Writable<Message> = { -readonly [Key in keyof Message]: Message[Key] };

export const UNROLLED: {
  readonly [Kind in MessageKind]?: (row: (typeof MESSAGES)[Kind]) => Field<MessageOf<Kind>>;
} = {
${FREQUENT.map(codecOf).join('\n')}
};
`,
);
execSync(`npx biome format --write ${OUTPUT}`, { stdio: 'inherit' });
