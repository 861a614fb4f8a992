import { type SubmitEvent, useState } from 'react';
import { reasonIn } from './refusals.tsx';
import { useQuery, useStatus, useStore, useUpdate } from './store.ts';

/** A refusal may arrive days later, so it comes from the store's list and not from a promise. */
function useRefusal() {
  const { value: me } = useQuery('me');
  const store = useStore();
  const refusals = useStatus().failed.filter((update) => update.operation === 'rename');
  // A nickname that was chosen later ends the matter, also one from another device.
  const refused = refusals.findLast(({ timeMs }) => timeMs >= (me?.chosenAtMs ?? 0));
  const dismiss = () => refusals.forEach(({ id }) => void store?.dismiss(id));
  return { refused, dismiss, saved: me?.nickname };
}

function showField() {
  document.getElementById('nickname')?.focus();
  // The header may cover the field.
  scrollTo(0, 0);
}

/** Belongs in the page's header, because the field may be far out of view. */
export function NicknameRefusal() {
  const { refused, dismiss, saved } = useRefusal();
  if (refused === undefined) return null;
  // The refusal of a duplicate names the unique column in `issues`.
  const issue = refused.issues?.find(({ path }) => path[0] === 'nickname');
  const reason = issue ? `This nickname ${issue.message}.` : reasonIn(refused.message);
  return (
    <aside>
      <p role="alert" id="nickname-refusal">
        {reason ?? 'Your new nickname may not be saved.'}
        {saved && ` Yours is still ${saved}.`}
      </p>
      <p className="buttons">
        <button onClick={showField}>Change it</button>
        <button onClick={dismiss}>Dismiss</button>
      </p>
    </aside>
  );
}

export function Nickname() {
  const rename = useUpdate('rename');
  const { refused, dismiss, saved } = useRefusal();
  const [draft, setDraft] = useState<string | null>(null);
  const asked = useStatus().pending.findLast((update) => update.operation === 'rename');

  function edit(text: string) {
    setDraft(text);
    dismiss();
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
        id="nickname"
        placeholder="Nickname"
        required
        pattern=".*\S.*"
        title="A nickname needs more than spaces."
        maxLength={30}
        aria-invalid={refused !== undefined}
        aria-describedby="nickname-refusal"
        value={draft ?? (asked ?? refused)?.args.nickname ?? saved ?? ''}
        onChange={({ target }) => edit(target.value)}
      />
      <button>{asked ? 'Saving…' : 'Save'}</button>
    </form>
  );
}
