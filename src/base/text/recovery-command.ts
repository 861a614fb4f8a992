import { compareNames } from '../ids.js';

/** The command that resumes a cluster whose majority is gone for good (rule F). */
export function recoveryCommand(survivors: readonly string[], lost: readonly string[]): string {
  const [kept, gone] = [survivors, lost].map((names) => names.toSorted(compareNames).join(','));
  return `hearsay recover --force --survivors ${kept} --lost ${gone}`;
}

/** A retirement first collects the branch's unsent updates, which an emptied directory would lose. */
export const RENEW_BRANCH =
  'settle its unsettled updates, run "hearsay retire NAME" while it is connected, and start it again';
