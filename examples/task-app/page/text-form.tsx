import { type SubmitEvent, useState } from 'react';

/** Unlike `crypto.randomUUID`, this also works over plain HTTP. */
export const newId = () => crypto.getRandomValues(new BigUint64Array(2)).join('-');

interface TextFormProps {
  placeholder: string;
  action: string;
  maxLength: number;
  /** Returns why a text cannot be sent, or null. */
  problemOf?: (text: string) => string | null;
  onText: (text: string) => Promise<unknown>;
}

export function TextForm({ placeholder, action, maxLength, problemOf, onText }: TextFormProps) {
  const [text, setText] = useState('');
  const [wasTried, setWasTried] = useState(false);
  const problem = problemOf?.(text.trim()) ?? null;
  function submit(event: SubmitEvent) {
    event.preventDefault();
    setWasTried(problem !== null);
    if (text.trim() === '' || problem !== null) return;
    setText('');
    // If the device cannot store the update, the text returns and the status shows the reason.
    onText(text.trim()).catch(() => setText(text));
  }
  return (
    <form onSubmit={submit}>
      <input
        placeholder={placeholder}
        required
        maxLength={maxLength}
        value={text}
        aria-invalid={wasTried && problem !== null}
        onChange={({ target }) => {
          setText(target.value);
          setWasTried(false);
        }}
      />
      <button>{action}</button>
      {wasTried && problem && <p role="alert">{problem}</p>}
    </form>
  );
}
