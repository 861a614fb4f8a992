/** Reads the source of a plugin's `transformResult`, because calling that function could have effects. */

export interface Source {
  readonly parameters: string;
  /** A block, or an arrow's expression. */
  readonly body: string;
}

const COMMENTS = /\/\*[^]*?\*\/|(?<![:'"`])\/\/.*/g;
const HEADER = /^(?:(?:async\s+)?(\w+)\s*=>|[^(]*\(([^)]*)\)\s*(?:=>)?)\s*/;

export function sourceOf(plugin: { transformResult: unknown }): Source {
  const text = String(plugin.transformResult).replaceAll(COMMENTS, '');
  const [header = '', bare, listed] = HEADER.exec(text) ?? [];
  return { parameters: bare ?? listed ?? '', body: text.slice(header.length) };
}

const RESULT = String.raw`\b(?:\w+\.)?result\b`;
const RETURNED = String.raw`(?:Promise\.resolve\(\s*)?${RESULT}\)?`;
const ONLY_RETURNS = new RegExp(String.raw`^(?:\{\s*return\s+)?${RETURNED}[;\s}]*$`);

export const onlyReturnsResult = ({ body }: Source): boolean => ONLY_RETURNS.test(body);

/** Code that continues after a promise cannot have a trial. */
export const continuesLater = ({ body }: Source): boolean => /\b(?:await|yield|then)\b/.test(body);

/** The uses of a result that cannot change its rows. */
const HARMLESS_USES = [
  // Reads a number.
  String.raw`${RESULT}\.(?:rows\.length|insertId|num\w+Rows)\b(?!\s*(?:--|[-+*/]?=(?!=)))`,
  // Prints. The arguments hold no assignment and no further call.
  String.raw`\b(?:JSON\.stringify|(?:console|log|logger)\.(?:debug|info|log|table))\([^()=]*\)`,
  // Unpacks the parameter under the same names.
  String.raw`\b(?:const|let|var)\s*\{(?:\s*(?:result|queryId)\s*,?)+\s*\}\s*=\s*\w+(?=\s*[;\n])`,
  // Returns early.
  String.raw`\breturn\s+${RETURNED}(?=\s*[;}\n])`,
].map((pattern) => new RegExp(pattern, 'g'));

const SAME_ROWS = String.raw`rows:\s*(?:${RESULT}\.rows|\[\.{3}${RESULT}\.rows\])`;
const COPY = new RegExp(String.raw`\{(?:\s*(?:\.{3}${RESULT}|${SAME_ROWS}),?)+\s*\}`, 'g');
const ENDING = new RegExp(
  String.raw`(?:\breturn\s+|,\s*|\.then\(\(\)\s*=>\s*|^[\s(]*)${RETURNED}[;\s}]*$`,
);

/** Returns whether a function at most counts or prints its rows, and then returns its result. A trial would repeat that output. */
export function onlyObserves({ parameters, body }: Source): boolean {
  // The rows have another name.
  if (/\bresult\s*:|\.{3}/.test(parameters)) return false;
  const code = body.replaceAll(COPY, ' result');
  const ending = ENDING.exec(code);
  if (ending === null) return false;
  let before = code.slice(0, ending.index);
  if (!ending[0].startsWith('return')) {
    if (endsInCall(before)) return false;
    // This `return` belongs to the ending.
    before = before.replace(/\breturn\b(?![^]*\breturn\b)/, '');
  }
  for (const use of HARMLESS_USES) before = before.replaceAll(use, '');
  const [parameter = 'result'] = /^\w+/.exec(parameters.trim()) ?? [];
  const otherUse = String.raw`\b(?:return|arguments|result|${parameter}(?!\.queryId))\b`;
  return !new RegExp(otherUse).test(before);
}

/** Whether code ends among the arguments of a call, as `decode(key` does. */
function endsInCall(code: string): boolean {
  const flattened = code.replaceAll(/\([^()]*\)/g, '_');
  return flattened === code ? /[\w$.\]](?<!\breturn)\s*\(/.test(code) : endsInCall(flattened);
}
