/**
 * Notes how each formatter of `Intl` was constructed, so that the kit can construct it again as another machine would.
 * A formatter does not reveal whether its locale and time zone were given or are the machine's.
 */

import { GLOBALS } from './globals.js';
import { globalAt, type Method, replaceGlobal, standIn } from './replace-global.js';

type Class = (new (...args: unknown[]) => object) & { readonly prototype: object };

/** For each formatter: constructs it again, with a default locale. */
const recipes = new WeakMap<object, (locale: string | undefined) => object>();

interface Substitution {
  readonly locale: string | undefined;
  readonly twins: WeakMap<object, object>;
}

let substitution: Substitution | null = null;

/** Returns `locales`, with `locale` in the place of the machine's default. */
export const withDefaultLocale = (locales: unknown, locale: string | undefined): unknown =>
  locale === undefined ? locales : [locales ?? [], locale].flat();

/** Affects the whole process. Call it once, before the service's file constructs a formatter. */
export function noteFormatters(): void {
  for (const path of GLOBALS.formatter) {
    replaceGlobal(path, (real: Class) =>
      standIn(real, {
        apply: (_, self, args) => note(real, args, Reflect.apply(real, self, args) as object),
        construct: (_, args, kind) =>
          note(real, args, Reflect.construct(real, args, kind) as object),
      }),
    );
    const prototype = Object(globalAt(`${path}.prototype`)) as object;
    for (const name of Object.getOwnPropertyNames(prototype))
      if (name !== 'constructor') divert(prototype, name);
  }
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

/** Lets a method use the formatter's twin. `format` and `compare` are getters, whose result a service may keep. */
function divert(prototype: object, name: string): void {
  const real = Reflect.getOwnPropertyDescriptor(prototype, name) as Record<'value' | 'get', Method>;
  const bound = new WeakMap<object, Method>();
  function value(this: unknown, ...args: unknown[]): unknown {
    return real.value.apply(twinOf(this), args);
  }
  function get(this: object): Method {
    const own = real.get.call(this) as Method;
    const ofTwin = (): Method => real.get.call(twinOf(this)) as Method;
    const method = bound.get(this) ?? ((...args) => (substitution ? ofTwin() : own)(...args));
    bound.set(this, method);
    return method;
  }
  Reflect.defineProperty(prototype, name, 'get' in real ? { get } : { value });
}

function twinOf(formatter: unknown): unknown {
  if (substitution === null) return formatter;
  const [{ locale, twins }, key] = [substitution, Object(formatter) as object];
  const twin = twins.get(key) ?? recipes.get(key)?.(locale) ?? key;
  twins.set(key, twin);
  return twin;
}

/** Lets all formatters act as if they were constructed now, with this default locale. Returns a function that ends this. */
export function renewFormatters(locale: string | undefined): () => void {
  substitution = { locale, twins: new WeakMap() };
  return () => {
    substitution = null;
  };
}
