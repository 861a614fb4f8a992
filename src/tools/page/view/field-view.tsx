/** Draws one field of an operation's form, with the reason why the service has rejected it. */

import type { ComponentChildren } from 'preact';
import { placeOf } from '../../../base/text/phrases.js';
import type { ArgumentIssue } from '../../../browser.js';
import { filledInputOf } from '../examples.js';
import { type Field, type Input, type Part, type Path, valueText } from '../fields.js';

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
}

const INPUT_TYPES: Readonly<Record<string, string>> = { date: 'date', moment: 'datetime-local' };

const isGroup = (field: Field): boolean => 'parts' in field || 'item' in field;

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
  const mayLeaveOut = !field.isRequired && (input === null || Array.isArray(input));
  const about =
    field.schema.title ??
    (/^\p{Lu}/u.test(field.schema.description ?? '') ? field.schema.description : undefined);
  const caption = [
    typeof path.at(-1) === 'number' ? placeOf(path.slice(-2)) : path.at(-1),
    field.isRequired || field.kind === 'checkbox' ? '' : ' (optional)',
    field.kind === 'moment' ? ' (UTC)' : '',
    about === undefined ? '' : `: ${about}`,
    input === null ? ' is null' : '',
  ].join('');
  return (
    <div
      class={`field ${field.kind}`}
      role={isGroup(field) ? 'group' : undefined}
      aria-label={isGroup(field) ? place : undefined}
    >
      <div class="caption">
        <label for={`field-${place}`}>{caption}</label>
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

function Control({ field, path, input, onInput, hint, isWrong }: ContentProps) {
  const { schema } = field;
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
  return (
    <input
      {...common}
      type={(INPUT_TYPES[field.kind] ?? 'text') as 'text'}
      value={text}
      placeholder={fallback ?? allowed}
      title={allowed}
      autocomplete="off"
      autocapitalize="off"
      onInput={(event) => onInput(event.currentTarget.value)}
    />
  );
}

function Group({ field, path, input, issues, onInput, isWrong }: ContentProps) {
  const inputs = (input ?? []) as readonly Input[];
  const propsAt = (at: number) => ({
    issues,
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
