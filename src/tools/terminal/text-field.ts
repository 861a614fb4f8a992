/** Edits one line of text, stored as the parts before and after the cursor. */

export interface TextField {
  readonly before: string;
  readonly after: string;
}

export type Edit =
  | { readonly kind: 'insert'; readonly text: string }
  | { readonly kind: 'left' | 'right' | 'home' | 'end' }
  | { readonly kind: 'backspace' | 'delete' | 'delete-word' | 'clear' };

export const EMPTY_FIELD: TextField = { before: '', after: '' };

export const textOf = ({ before, after }: TextField): string => before + after;

export function editField(field: TextField, edit: Edit): TextField {
  const { before, after } = field;
  switch (edit.kind) {
    case 'insert':
      return { before: before + edit.text, after };
    case 'left':
      return { before: withoutLast(before), after: lastOf(before) + after };
    case 'right':
      return { before: before + firstOf(after), after: after.slice(firstOf(after).length) };
    case 'home':
      return { before: '', after: before + after };
    case 'end':
      return { before: before + after, after: '' };
    case 'backspace':
      return { before: withoutLast(before), after };
    case 'delete':
      return { before, after: after.slice(firstOf(after).length) };
    case 'delete-word':
      return { before: before.replace(/\S*\s*$/u, ''), after };
    case 'clear':
      return EMPTY_FIELD;
  }
}

/** Bounds the search for one character, because a pasted text can be very long. */
const CHARACTER_LENGTH = 64;

/** Characters as people see them: a letter with the marks that follow it, an emoji of several. */
const characters = new Intl.Segmenter();

const lastOf = (text: string): string =>
  Array.from(characters.segment(text.slice(-CHARACTER_LENGTH))).at(-1)?.segment ?? '';
const firstOf = (text: string): string => {
  const [first] = characters.segment(text.slice(0, CHARACTER_LENGTH));
  return first?.segment ?? '';
};
const withoutLast = (text: string): string => text.slice(0, text.length - lastOf(text).length);
