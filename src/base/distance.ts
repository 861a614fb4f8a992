/** Round trips that differ by at most this much count as equally near (rule A20). */
export const NEAR_MS = 15;

/** A transfer counts as stalled after this long without a slice or receipt (rule A36). */
export const STALLED_MS = 3000;
