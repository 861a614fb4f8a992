/** Compares what decides an update's effect besides its arguments: the code, the time zone and the locale (rule A35). */

export interface ServiceBuild {
  /** The digest of the service's own files, or null if they are unknown. */
  readonly code: string | null;
  readonly timeZone: string;
  readonly locale: string;
}

const hasOtherCode = (one: string | null, other: string | null): boolean =>
  one !== null && other !== null && one !== other;

/** Names each difference with its remedy. */
export function differencesOf(own: ServiceBuild, other: ServiceBuild): string[] {
  const both = (field: keyof ServiceBuild): string =>
    `(${[own[field], other[field]].map(String).join(', ')})`;
  return [
    hasOtherCode(own.code, other.code) &&
      `their builds of the service differ ${both('code')}: give both the same files`,
    own.timeZone !== other.timeZone &&
      `their time zones differ ${both('timeZone')}: give both the same TZ`,
    own.locale !== other.locale &&
      `their locales differ ${both('locale')}: give both the same LC_ALL`,
  ].filter((difference) => difference !== false);
}
