/** Ties a list of field names to its type. */

type Complete<Unlisted> = [Unlisted] extends [never] ? unknown : { readonly unlisted: Unlisted };

/** `fieldsOf<Point>()(['x', 'y'])` compiles only if the list has every field of the type, and no other name. */
export const fieldsOf =
  <Owner>() =>
  <Name extends keyof Owner & string>(
    names: readonly Name[] & Complete<Exclude<keyof Owner, Name>>,
  ): readonly string[] =>
    names;
