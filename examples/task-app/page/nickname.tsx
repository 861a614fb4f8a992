import type { FailedUpdate } from 'hearsay/offline';
import { type SubmitEvent, useState } from 'react';
import { useQuery, useStatus, useStore, useUpdate } from './store.ts';

/** The refusal of a duplicate names the unique column in `issues`. */
export const nicknameIssue = ({ issues }: FailedUpdate) =>
  issues?.find(({ path }) => path[0] === 'nickname');

export function Nickname() {
  const { value: me } = useQuery('me');
  const rename = useUpdate('rename');
  const store = useStore();
  const { pending, failed } = useStatus();
  const [draft, setDraft] = useState<string | null>(null);
  // The refusal may arrive days later, so it comes from the store's list and not from a promise.
  const refusals = failed.filter((update) => update.operation === 'rename').filter(nicknameIssue);
  // A nickname that was chosen later ends the matter, also one from another device.
  const refused = refusals.findLast(({ timeMs }) => timeMs >= (me?.chosenAtMs ?? 0));
  const asked = pending.findLast((update) => update.operation === 'rename');

  function edit(text: string) {
    setDraft(text);
    for (const { id } of refusals) void store?.dismiss(id);
  }
  function submit(event: SubmitEvent) {
    event.preventDefault();
    if (draft === null) return;
    setDraft(null);
    rename({ nickname: draft }).catch(() => setDraft(draft));
  }
  return (
    <form onSubmit={submit}>
      <input
        placeholder="Nickname"
        required
        maxLength={30}
        aria-invalid={refused !== undefined}
        value={draft ?? (asked ?? refused)?.args.nickname ?? me?.nickname ?? ''}
        onChange={({ target }) => edit(target.value)}
      />
      <button>{asked ? 'Saving…' : 'Save'}</button>
      {refused && (
        <p role="alert">
          This nickname is already taken.{me?.nickname && ` Yours is still ${me.nickname}.`}
        </p>
      )}
    </form>
  );
}
