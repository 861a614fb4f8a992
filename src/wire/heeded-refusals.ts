/** The forced update by which a member puts the rule for dropped refusals in force (rule A19). */

export const HEED_REFUSALS = '!heed-refusals';
