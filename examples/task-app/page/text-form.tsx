import { type SubmitEvent, useState } from 'react';

/** Unlike `crypto.randomUUID`, this also works over plain HTTP. */
export const newId = () => crypto.getRandomValues(new BigUint64Array(2)).join('-');

interface TextFormProps {
  placeholder: string;
  action: string;
  maxLength: number;
  onText: (text: string) => Promise<unknown>;
}

export function TextForm({ placeholder, action, maxLength, onText }: TextFormProps) {
  const [text, setText] = useState('');
  function submit(event: SubmitEvent) {
    event.preventDefault();
    if (text.trim() === '') return;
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
        onChange={({ target }) => setText(target.value)}
      />
      <button>{action}</button>
    </form>
  );
}
