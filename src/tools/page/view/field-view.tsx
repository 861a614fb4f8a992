/** Draws one field of an operation's form, with the reason why the service has rejected it. */

import type { ComponentChildren, TextareaHTMLAttributes } from 'preact';
import { useRef } from 'preact/hooks';
import { placeOf } from '../../../base/text/phrases.js';
import type { ArgumentIssue } from '../../../browser.js';
import { filledInputOf } from '../examples.js';
import { type Field, fitsPicker, type Input, type Part, type Path, valueText } from '../fields.js';

interface FieldProps {
  readonly field: Field;
  readonly path: Path;
  readonly input: Input;
  readonly issues: readonly ArgumentIssue[];
  readonly onInput: (input: Input) => void;
  /** Present for an item of a list. */
  readonly onRemove?: () => void;
  /** Says what the field allows, while it is empty. */
  readonly hint?: string | undefined;
  /** Present while a row fills the form. */
  readonly isInRow?: boolean | undefined;
}

const PICKERS: Readonly<Record<string, string>> = { date: 'date', moment: 'datetime-local' };

const LINES_SHOWN = 8;

const isGroup = (field: Field): boolean => 'parts' in field || 'item' in field;

const isText = ({ kind }: Field): boolean => kind === 'text' || kind === 'json';

const hasZone = (input: Input): boolean =>
  typeof input === 'string' && /(Z|[+-]\d\d:\d\d)$/.test(input);

export const NotInRow = () => <mark>not from the row</mark>;

/** Lists the fields with a date that is incomplete or does not exist. The browser reports their values as empty. */
export const unreadableIn = (form: HTMLFormElement): ArgumentIssue[] =>
  [...form.querySelectorAll('input')]
    .filter(({ validity }) => validity.badInput)
    .map(({ dataset }) => ({
      path: JSON.parse(dataset['path'] ?? '[]') as Path,
      message: 'must be a complete date that exists',
    }));

export function FieldView(props: FieldProps) {
  const { field, path, input, issues, onInput, onRemove } = props;
  const place = placeOf(path);
  const issue = issues.find(
    (each) => placeOf(isGroup(field) ? each.path : each.path.slice(0, path.length)) === place,
  );
  const action = (words: string, onClick: () => void): ComponentChildren => (
    <button type="button" aria-label={`${words}: ${place}`} onClick={onClick}>
      {words}
    </button>
  );
  const isAbsent = input === null || (input === undefined && isGroup(field));
  const isEmptyText = input === '' && !field.isRequired && isText(field);
  const mayLeaveOut = !field.isRequired && (input === null || Array.isArray(input) || isEmptyText);
  const about =
    field.schema.title ??
    (/^\p{Lu}/u.test(field.schema.description ?? '') ? field.schema.description : undefined);
  const caption = [
    typeof path.at(-1) === 'number' ? placeOf(path.slice(-2)) : path.at(-1),
    field.isRequired || field.kind === 'checkbox' ? '' : ' (optional)',
    field.kind === 'moment' && !hasZone(input) ? ' (UTC)' : '',
    about === undefined ? '' : `: ${about}`,
    input === null ? ' is null' : '',
    isEmptyText ? ' is an empty text' : '',
  ].join('');
  return (
    <div
      class={`field ${field.kind}`}
      role={isGroup(field) ? 'group' : undefined}
      aria-label={isGroup(field) ? place : undefined}
    >
      <div class="caption">
        <label for={`field-${place}`}>{caption}</label>
        {props.isInRow === false && path.length === 1 && <NotInRow />}
        {isAbsent && action('Fill in', () => onInput(filledInputOf(field)))}
        {field.isNullable && input !== null && action('Null', () => onInput(null))}
        {mayLeaveOut && action('Leave out', () => onInput(undefined))}
        {onRemove && action('Remove', onRemove)}
      </div>
      {isAbsent ? null : <Content {...props} isWrong={issue !== undefined} />}
      {issue && (
        <p class="problem" id={`issue-${place}`}>
          {issue.message}
        </p>
      )}
    </div>
  );
}

type ContentProps = FieldProps & { readonly isWrong: boolean };

const Content = (props: ContentProps) =>
  isGroup(props.field) ? <Group {...props} /> : <Control {...props} />;

function Control({ field, path, input, onInput, hint, isWrong, isInRow }: ContentProps) {
  const { schema } = field;
  const [typed, hasPicker] = [useRef<string | null>(null), useRef(true)];
  const name = placeOf(path);
  const common = {
    name,
    id: `field-${name}`,
    ...(isWrong && { 'aria-invalid': true, 'aria-describedby': `issue-${name}` }),
  };
  const text = typeof input === 'string' ? input : '';
  const fallback = 'default' in schema ? `default: ${JSON.stringify(schema.default)}` : undefined;
  if (field.kind === 'checkbox') {
    const isChecked = text === '' ? schema.default === true : text === 'true';
    return (
      <input
        {...common}
        type="checkbox"
        checked={isChecked}
        onInput={() => onInput(String(!isChecked))}
      />
    );
  }
  if (field.kind === 'choice') {
    return (
      <select {...common} value={text} onInput={(event) => onInput(event.currentTarget.value)}>
        {field.isRequired && text !== '' ? null : (
          <option value="">({fallback ?? 'left out'})</option>
        )}
        {field.choices.map((choice) => (
          <option value={JSON.stringify(choice)}>{valueText(choice)}</option>
        ))}
      </select>
    );
  }
  const allowed =
    hint ?? schema.description ?? (field.kind === 'json' ? 'text or JSON' : schema.format);
  const typing = {
    ...common,
    placeholder: input === '' && isText(field) ? allowed : (fallback ?? allowed),
    title: allowed,
    autocomplete: 'off',
    autocapitalize: 'off',
  } as const;
  if (isText(field)) {
    // Clearing a row's text must clear its column, which an omitted argument may not do.
    const empty = field.isRequired || isInRow ? '' : undefined;
    return <Lines {...typing} text={text} onText={(changed) => onInput(changed || empty)} />;
  }
  // A stored value that the picker cannot show gets a plain field. Typing never changes the kind of field.
  if (text !== typed.current) hasPicker.current = text === '' || fitsPicker(field, text);
  return (
    <input
      {...typing}
      type={((hasPicker.current && PICKERS[field.kind]) || 'text') as 'text'}
      data-path={JSON.stringify(path)}
      value={text}
      onInput={({ currentTarget: { value } }) => {
        typed.current = value;
        onInput(value);
      }}
    />
  );
}

type LinesProps = TextareaHTMLAttributes & {
  readonly text: string;
  readonly onText: (text: string) => void;
};

/** An `input` would drop line breaks. Enter submits a single line, and Shift+Enter begins a second line. */
function Lines({ text, onText, ...attributes }: LinesProps) {
  const lines = text.split(/\r\n|[\r\n]/);
  // The browser turns every kind of line break into `\n`.
  const lineBreak = /\r\n|\r/.exec(text)?.[0] ?? '\n';
  const onKey = (event: KeyboardEvent): void => {
    const { key, shiftKey, ctrlKey, metaKey, isComposing, currentTarget } = event;
    if (key !== 'Enter' || isComposing) return;
    if (!(ctrlKey || metaKey) && (shiftKey || lines.length > 1)) return;
    event.preventDefault();
    (currentTarget as HTMLTextAreaElement).form?.requestSubmit();
  };
  return (
    <textarea
      {...attributes}
      rows={Math.min(lines.length, LINES_SHOWN)}
      value={lines.join('\n')}
      onKeyDown={onKey}
      onInput={(event) => onText(event.currentTarget.value.replaceAll('\n', lineBreak))}
    />
  );
}

function Group({ field, path, input, issues, onInput, isWrong, isInRow }: ContentProps) {
  const inputs = (input ?? []) as readonly Input[];
  const propsAt = (at: number) => ({
    issues,
    isInRow,
    input: inputs[at],
    onInput: (changed: Input) => onInput(inputs.with(at, changed)),
  });
  if (field.kind === 'list') {
    const item = field.item();
    return (
      <div class="parts">
        {inputs.map((_, at) => (
          <FieldView
            {...propsAt(at)}
            field={item}
            path={[...path, at]}
            onRemove={() => onInput(inputs.toSpliced(at, 1))}
          />
        ))}
        <button
          type="button"
          data-repeats
          disabled={inputs.length === field.schema.maxItems}
          onClick={() => onInput([...inputs, filledInputOf(item)])}
        >
          Add to {path.findLast((key) => typeof key === 'string')}
        </button>
      </div>
    );
  }
  const parts = 'parts' in field ? field.parts() : [];
  if (field.kind === 'variants') {
    const variantAt = (at: Input): Field => (parts[Number(at ?? 0)] as Part)[1];
    return (
      <>
        <select
          aria-label={`kind of ${placeOf(path)}`}
          value={inputs[0] as string}
          onInput={({ currentTarget: { value } }) =>
            onInput([value, filledInputOf(variantAt(value))])
          }
        >
          {parts.map(([name], at) => (
            <option value={at}>{name}</option>
          ))}
        </select>
        <Content {...propsAt(1)} field={variantAt(inputs[0])} path={path} isWrong={isWrong} />
      </>
    );
  }
  return (
    <div class="parts">
      {parts.map(([name, part], at) =>
        // The tag of a variant leaves nothing to choose.
        part.isRequired &&
        part.schema.const !== undefined &&
        inputs[at] !== undefined &&
        !('choices' in part && part.choices.length > 1) ? null : (
          <FieldView
            key={name}
            {...propsAt(at)}
            field={part}
            path={[...path, field.kind === 'tuple' ? at : name]}
          />
        ),
      )}
    </div>
  );
}
