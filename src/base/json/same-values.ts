/** Compares arguments and other JSON values. A schema may also return other values, and these must not throw. */

type Container = Readonly<Record<string, unknown>>;

export const isContainer = (value: unknown): value is Container =>
  typeof value === 'object' && value !== null;

export const valuesIn = (value: unknown): unknown[] =>
  isContainer(value) ? Object.values(value).flatMap(valuesIn) : [value];

/** An undefined property counts as absent. */
export const isSame = (one: unknown, other: unknown): boolean =>
  Object.is(one, other) ||
  (isContainer(one) && isContainer(other) && differingArgument(one, other) === undefined);

/** Returns the first name under which two objects differ. */
export function differingArgument(one: Container, other: Container): string | undefined {
  for (const name in one) if (!isSame(one[name], other[name])) return name;
  for (const name in other) if (one[name] === undefined && other[name] !== undefined) return name;
  return undefined;
}

/** Whether `other` equals a JSON value, also in the order of keys and in the class of each object. */
export function isSameJson(json: unknown, other: unknown): boolean {
  if (json === other) return true;
  if (!isContainer(json) || !isContainer(other)) return false;
  if (Object.getPrototypeOf(json) !== Object.getPrototypeOf(other)) return false;
  if (Array.isArray(json))
    return json.length === other['length'] && json.every((item, at) => isSameJson(item, other[at]));
  const keys = Object.keys(other);
  let at = 0;
  for (const key in json)
    if (key !== keys[at++] || !isSameJson(json[key], other[key])) return false;
  return at === keys.length;
}
