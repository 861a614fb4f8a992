/** Protocol versions. Each connection uses the highest version that both ends speak. */

/** The lowest and the highest version that this code speaks. */
export const PROTOCOL_VERSIONS = [3, 5] as const;

export const [OLDEST_PROTOCOL, NEWEST_PROTOCOL] = PROTOCOL_VERSIONS;

/** The version to use with a peer whose range overlaps ours. */
export const agreedVersion = ([, highest]: readonly [number, number]): number =>
  Math.min(highest, NEWEST_PROTOCOL);
