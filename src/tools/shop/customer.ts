/** Checks a customer's user code before the client connects with it. */

/** The shop's limit for a user. */
const USER_LENGTH = 64;

/** Returns why the shop would reject a user code, or null. */
export function userCodeProblem(user: string): string | null {
  if (user === '') return 'Type a name or a number.';
  if (user.length > USER_LENGTH) return `A user code has at most ${USER_LENGTH} characters.`;
  return /[\p{Control}\p{Surrogate}]/u.test(user) ? 'Use only printable characters.' : null;
}
