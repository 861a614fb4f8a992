/** Names epochs and the forced log's origin for people. Output that programs parse keeps `1000000001` and `!0`. */

/** The epochs after recovery g begin above g times this (rule F). */
export const EPOCHS_A_GENERATION = 1_000_000_000;

/** `epoch 3`, or `epoch 1 after recovery 1`. */
export function epochName(epoch: number): string {
  const generation = Math.floor(epoch / EPOCHS_A_GENERATION);
  const name = `epoch ${epoch % EPOCHS_A_GENERATION}`;
  return generation === 0 ? name : `${name} after recovery ${generation}`;
}

/** Rewrites `!0` as `order`, `!1` as `order~1`, and long epochs. The text must not contain a user's words. */
export const withScreenNames = (text: string): string =>
  text
    .replace(/(?<![^ ])!(\d+)/g, (_, generation) =>
      generation === '0' ? 'order' : `order~${generation}`,
    )
    .replace(/epoch (\d+)/g, (_, epoch) => epochName(Number(epoch)));

type PlainTimestamp = Readonly<Record<string, number>>;

export const timestampForScreen = (timestamp: PlainTimestamp): PlainTimestamp =>
  Object.fromEntries(
    Object.entries(timestamp).map(([origin, count]) => [withScreenNames(origin), count]),
  );

/** Names who has set a replica's status: `manual` or `random`. */
export const sourceName = (source: string): string => (source === 'hand' ? 'manual' : source);
