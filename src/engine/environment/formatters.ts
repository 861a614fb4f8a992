/**
 * Notes how each formatter of `Intl` was constructed, so that the kit can construct it again as another machine would.
 * A formatter does not reveal whether its locale and time zone were given or are the machine's.
 */

import { GLOBALS } from './globals.js';
import {
  globalAt,
  type Method,
  replaceClass,
  replaceMember,
  type Undo,
  undoAll,
} from './replace-global.js';

type Class = (new (...args: unknown[]) => object) & { readonly prototype: object };

/** For each formatter: constructs it again, with a default locale. */
const recipes = new WeakMap<object, (locale: string | undefined) => object>();

interface Substitution {
  readonly locale: string | undefined;
  readonly twins: WeakMap<object, object>;
  readonly onUnknown: (formatter: object) => void;
}

let substitution: Substitution | null = null;

/** Returns `locales`, with `locale` in the place of the machine's default. */
export const withDefaultLocale = (locales: unknown, locale: string | undefined): unknown =>
  locale === undefined ? locales : [locales ?? [], locale].flat();

const noted = new Set<string>();

/** Affects the whole process. Call it before the service's file constructs a formatter of these classes. */
export function noteFormatters(paths: readonly string[] = GLOBALS.formatter): void {
  for (const path of paths.filter((each) => !noted.has(each))) {
    noted.add(path);
    replaceClass<Class>(path, {
      apply: (real, self, args) => note(real, args, Reflect.apply(real, self, args) as object),
      construct: (real, args, kind) =>
        note(real, args, Reflect.construct(real, args, kind) as object),
    });
    for (const [prototype, name] of membersOf(path, 'get')) divertGetter(prototype, name);
  }
}

function membersOf(
  path: string,
  kind: 'get' | 'value',
): (readonly [prototype: object, name: string])[] {
  const prototype = Object(globalAt(`${path}.prototype`)) as object;
  return Object.entries(Object.getOwnPropertyDescriptors(prototype))
    .filter(([name, descriptor]) => name !== 'constructor' && kind in descriptor)
    .map(([name]) => [prototype, name]);
}

function note(real: Class, [locales, options]: readonly unknown[], formatter: object): object {
  // The caller may change its options afterwards.
  const copy: unknown =
    typeof options === 'object' && options !== null
      ? Object.create(Reflect.getPrototypeOf(options), Object.getOwnPropertyDescriptors(options))
      : options;
  recipes.set(formatter, (locale) => new real(withDefaultLocale(locales, locale), copy));
  return formatter;
}

/** Lets `format` or `compare` use the formatter's twin. A service may keep their result from its import. */
function divertGetter(prototype: object, name: string): void {
  const real = Reflect.getOwnPropertyDescriptor(prototype, name) as Record<'get', Method>;
  const bound = new WeakMap<object, Method>();
  function get(this: object): Method {
    const own = real.get.call(this) as Method;
    const ofTwin = (): Method => real.get.call(twinOf(this)) as Method;
    const method = bound.get(this) ?? ((...args) => (substitution ? ofTwin() : own)(...args));
    bound.set(this, method);
    return method;
  }
  Reflect.defineProperty(prototype, name, { get });
}

const onTwin = (real: Method): Method =>
  function (...args) {
    return real.apply(twinOf(this), args);
  };

function twinOf(formatter: unknown): unknown {
  if (substitution === null) return formatter;
  const [{ locale, twins, onUnknown }, key] = [substitution, Object(formatter) as object];
  const twin = twins.get(key) ?? recipes.get(key)?.(locale) ?? key;
  twins.set(key, twin);
  if (twin === key) onUnknown(key);
  return twin;
}

/**
 * Lets all formatters act as if they were constructed now, with this default locale. `onUnknown` receives those that
 * were constructed before their class was noted.
 */
export function renewFormatters(
  locale: string | undefined,
  onUnknown: Substitution['onUnknown'],
): Undo {
  substitution = { locale, twins: new WeakMap(), onUnknown };
  const methods = GLOBALS.formatter.flatMap((path) => membersOf(path, 'value'));
  return undoAll([
    ...methods.map(([prototype, name]) => replaceMember(prototype, name, onTwin)),
    () => void (substitution = null),
  ]);
}
