/** Timeouts and intervals of the forced log (rule B13), ms. Safety depends only on `RESULT_TTL_MS`. */

/** The interval of heartbeats, which report the primary and what this replica holds. */
export const HEARTBEAT_MS = 300;

/** The interval of heartbeats while idle. It is well below the timeouts for silence. */
export const QUIET_HEARTBEAT_MS = 1000;

/** A member that heard the primary this recently elects no other one. */
export const RECENT_MS = 2000;

/** A primary is suspected after this much silence, plus a random time up to `SUSPECT_SPREAD_MS`. */
export const SUSPECT_MS = 3000;
export const SUSPECT_SPREAD_MS = 2000;

/** The timeout after a start is short, because there may be no primary and a pre-vote is harmless. */
export const START_SUSPECT_MS = 300;
export const START_SPREAD_MS = 500;

/** A primary that no majority has answered for this long steps down. */
export const QUORUM_MS = 3000;

/** The length of a voting round. The random pause between rounds doubles up to `BACK_OFF_MAX_MS`. */
export const ROUND_MS = 1000;
export const BACK_OFF_MAX_MS = 8000;

/** If the primary's process is gone, members stand for election within this time. */
export const REFUSED_SPREAD_MS = 300;

/** After copying a better log, a candidate retries within this time. */
export const RETRY_SPREAD_MS = 200;

/** A tick that is later than this reveals a pause of this process. */
export const PAUSE_MS = 300;

/** The least interval between two requests for state. */
export const STATE_PAUSE_MS = 50;

/** A backup awaits the entry of a paired request this long: more than a batch takes, and well below `SECOND_OPINION_MS`. */
export const SECOND_COPY_MS = 130;

/** An unanswered request is forwarded again after this long. */
export const FORWARD_AGAIN_MS = 500;

/** How long a stamp that is ahead of the primary's clock waits for a second replica's clock before it is rejected. */
export const SECOND_OPINION_MS = 300;

/** How long all replicas keep results, measured by stamps. A clock that is an hour off discards nothing. */
export const RESULT_TTL_MS = 24 * 3600 * 1000;

/** A primary that is OVERLOADED for this long hands over, at most once in `HANDOVER_PAUSE_MS`. */
export const OVERLOADED_PATIENCE_MS = 5000;
export const HANDOVER_PAUSE_MS = 10_000;

/** A handover takes some round trips and disk writes; the primary orders again when it takes longer. */
export const HANDOVER_LIMIT_MS = 500;

/** An OFFLINE replica leaves it to others to stand for election, unless none has within this time. */
export const OFFLINE_PATIENCE_MS = 2 * SUSPECT_MS;
