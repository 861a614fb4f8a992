/** Prints the paths that the table of globals must classify. It runs alone, because a test runner adds globals. */

/** The members of these differ in kind. Of the other globals, only the methods for locales do. */
const MIXED = ['Date', 'Date.prototype', 'Intl', 'Math', 'Temporal', 'Temporal.Now'];
const STRUCTURAL = new Set(['constructor', 'length', 'name', 'prototype', 'Now']);

const at = (path: string): unknown =>
  path.split('.').reduce<unknown>((owner, name) => Reflect.get(Object(owner), name), globalThis);

const membersOf = (path: string): string[] =>
  Object.getOwnPropertyNames(Object(at(path)))
    .filter((name) => !STRUCTURAL.has(name))
    .map((name) => `${path}.${name}`);

const globals = Object.getOwnPropertyNames(globalThis);
const mixed = MIXED.flatMap(membersOf);
const forLocales = [...globals.filter((name) => /^[A-Z]/.test(name)), ...membersOf('Temporal')]
  .flatMap((type) => membersOf(`${type}.prototype`))
  .filter((path) => path.includes('ocale'));

process.stdout.write(JSON.stringify([...globals, ...mixed, ...forLocales]));
