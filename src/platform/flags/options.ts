/**
 * Declares the flags and arguments of a command line. A table of declarations gives the parser, the type of
 * the parsed values, the help text, shell completion and the command line of a child process.
 */

import { HearsayError } from '../../base/errors.js';
import { text, type ValueType } from './values.js';

export type Environment = Readonly<Record<string, string | undefined>>;

/** How one flag or argument is typed and described. */
export interface Syntax {
  /** `rest` takes all remaining arguments. */
  readonly kind: 'flag' | 'argument' | 'rest';
  /** `--data` for a flag, `FILE` for an argument. */
  readonly name: string;
  /** The value's name in help, in brackets if the value may be omitted. Null if the flag takes none. */
  readonly placeholder: string | null;
  readonly about: string;
  /** Range, default and the like. Help shows them in parentheses. */
  readonly remarks: readonly string[];
  readonly suggestions: readonly string[];
  readonly isRequired: boolean;
}

/** The texts on a command line, by `Syntax.name`. */
export type Given = ReadonlyMap<string, readonly string[]>;

/** One entry of a table: a flag, an argument or a group of flags. */
export interface Option<Value> {
  readonly syntax: readonly Syntax[];
  read(given: Given, environment: Environment): Value;
  write(value: Value): string[];
}

export type Table = Readonly<Record<string, Option<unknown>>>;

type ValueOf<O> = O extends Option<infer Value> ? Value : never;

/** The parsed values of a table. An option without a default is absent unless it was given. */
export type Values<T> = {
  readonly [Key in keyof T as undefined extends ValueOf<T[Key]> ? never : Key]: ValueOf<T[Key]>;
} & {
  readonly [Key in keyof T as undefined extends ValueOf<T[Key]> ? Key : never]?: Exclude<
    ValueOf<T[Key]>,
    undefined
  >;
};

export const usageError = (message: string): HearsayError =>
  new HearsayError('INVALID', `${message} (see --help)`);

/** `--data DIR`, `--json` or `FILE`. */
export const usageOf = ({ kind, name, placeholder }: Syntax): string =>
  kind === 'flag' && placeholder !== null ? `${name} ${placeholder}` : name;

/** A flag or argument with one value. `Fallback` is its value if it is not given. */
export class Single<Value, Fallback> implements Option<Value | Fallback> {
  readonly #syntax: Syntax;
  readonly #type: ValueType<Value>;
  readonly #fallback: (environment: Environment) => Fallback;

  constructor(
    syntax: Syntax,
    type: ValueType<Value>,
    fallback: (environment: Environment) => Fallback,
  ) {
    this.#syntax = syntax;
    this.#type = type;
    this.#fallback = fallback;
  }

  get syntax(): readonly Syntax[] {
    return [this.#syntax];
  }

  default(value: null): Single<Value, null>;
  default(value: Value): Single<Value, Value>;
  default(value: Value | null): Single<Value, Value | null> {
    const shown = value === null ? '' : this.#format(value);
    return this.#with(shown === '' ? [] : [`default ${shown}`], () => value);
  }

  /** Takes the default from an environment variable, or null if the variable is unset or empty. */
  defaultFrom(variable: string): Single<Value, Value | null> {
    return this.#with([`default $${variable}`], ({ [variable]: value }) =>
      value ? this.#parse(value, variable) : null,
    );
  }

  required(): Single<Value, never> {
    const syntax = { ...this.#syntax, isRequired: true };
    return new Single(syntax, this.#type, () => {
      const [noun] = syntax.about.split(',');
      throw usageError(`${syntax.kind === 'flag' ? usageOf(syntax) : noun} is missing`);
    });
  }

  read(given: Given, environment: Environment): Value | Fallback {
    const [typed] = given.get(this.#syntax.name) ?? [];
    return typed === undefined ? this.#fallback(environment) : this.#parse(typed, this.#label);
  }

  write(value: Value | Fallback): string[] {
    const { kind, name } = this.#syntax;
    const typed = this.#format(value as Value);
    if (typed === '') return [];
    if (kind !== 'flag') return [typed];
    return typed.startsWith('-') ? [`${name}=${typed}`] : [name, typed];
  }

  /** Drops a line end. A shell's `$(cat FILE)` keeps the carriage return of a file from Windows. */
  #parse(typed: string, label: string): Value {
    return this.#type.parse(typed.replace(/\r\n?$|\n$/, ''), label);
  }

  /** The subject of an error message about the value. */
  get #label(): string {
    const { kind, name, about } = this.#syntax;
    if (kind === 'flag') return name;
    return name.includes('|') ? about : `${name}, ${about},`;
  }

  #format(value: Value): string {
    return this.#type.format?.(value) ?? String(value);
  }

  #with<Other>(
    added: readonly string[],
    fallback: (environment: Environment) => Other,
  ): Single<Value, Other> {
    const remarks = [...this.#syntax.remarks, ...added];
    return new Single({ ...this.#syntax, remarks }, this.#type, fallback);
  }
}

function syntaxFor(
  kind: Syntax['kind'],
  name: string,
  placeholder: string | null,
  about: string,
  { range, suggestions = [] }: ValueType<unknown> = text,
): Syntax {
  const remarks = range === undefined ? [] : [range];
  return { kind, name, placeholder, about, remarks, suggestions, isRequired: false };
}

/** Declares a flag with a value, such as `--data DIR`. Without a placeholder, help lists the type's choices. */
export function flag<Value = string>(
  usage: `--${string}`,
  about: string,
  type: ValueType<Value> = text as ValueType<never>,
): Single<NoInfer<Value>, undefined> {
  const [name = usage, placeholder = type.suggestions?.join('|') ?? 'TEXT'] = usage.split(' ');
  return new Single(syntaxFor('flag', name, placeholder, about, type), type, () => undefined);
}

/** Declares a flag without a value. `--json` turns its option on, and `--no-page` turns its option off. */
export function toggle(name: `--${string}`, about: string): Option<boolean> {
  const byDefault = name.startsWith('--no-');
  return {
    syntax: [syntaxFor('flag', name, null, about)],
    read: (given) => (given.has(name) ? !byDefault : byDefault),
    write: (value) => (value === byDefault ? [] : [name]),
  };
}

/** Declares a positional argument. Up to its first comma, `about` completes "… is missing". */
export function argument<Value = string>(
  name: string,
  about: string,
  type: ValueType<Value> = text as ValueType<never>,
): Single<NoInfer<Value>, undefined> {
  return new Single(syntaxFor('argument', name, name, about, type), type, () => undefined);
}

/** Declares all remaining positional arguments. */
export function rest(name: string, about: string): Option<readonly string[]> {
  return {
    syntax: [syntaxFor('rest', name, name, about)],
    read: (given) => given.get(name) ?? [],
    write: (values) => [...values],
  };
}

/** Declares flags that form one object. `refine` checks the flags together and returns the object. */
export function group<T extends Table, Value extends Partial<Values<T>> | null>(
  table: T,
  refine: (values: Values<T>, given: Given) => Value,
): Option<Value> {
  return {
    syntax: syntaxOf(table),
    read: (given, environment) => refine(readValues(table, given, environment), given),
    write: (value) => (value === null ? [] : writeWords(table, value)),
  };
}

export const syntaxOf = (table: Table): Syntax[] =>
  Object.values(table).flatMap(({ syntax }) => syntax);

/** Parses the given texts and fills in defaults. Throws HearsayError INVALID for a wrong or missing value. */
export function readValues<T extends Table>(
  table: T,
  given: Given,
  environment: Environment = {},
): Values<T> {
  const entries = Object.entries(table).map(([key, option]) => [
    key,
    option.read(given, environment),
  ]);
  return Object.fromEntries(entries.filter(([, value]) => value !== undefined)) as Values<T>;
}

/** Completes `values` with the defaults of the table. Ignores the environment. */
export function withDefaults<T extends Table>(table: T, values: Partial<Values<T>>): Values<T> {
  const known: Readonly<Record<string, unknown>> = values;
  const missing = Object.entries(table).filter(([key]) => known[key] === undefined);
  return { ...values, ...readValues(Object.fromEntries(missing), new Map()) } as Values<T>;
}

/** Writes the command line that parses to `values`. Ignores keys that the table does not declare. */
export function writeWords<T extends Table>(table: T, values: Partial<Values<T>>): string[] {
  return Object.entries(table).flatMap(([key, option]) => {
    const value = (values as Readonly<Record<string, unknown>>)[key];
    return value == null ? [] : option.write(value);
  });
}

/** Rejects a command line that has the flag `name` together with one of `others`. */
export function forbid(given: Given, name: string, others: readonly string[], why: string): void {
  const other = others.find((each) => given.has(each));
  if (!given.has(name) || other === undefined) return;
  throw usageError(`${name} cannot be combined with ${other}: ${why}`);
}
