/** Makes a double click on a control, and an Enter that is held down, count once. */

/**
 * The second click would repeat an update, or hit the control that has taken the first one's place. A button with the
 * attribute `data-repeats` counts each click.
 */
export function ignoreDoubleClicks(): void {
  let first: Element | null = null;
  const onClick = (event: MouseEvent): void => {
    const control = (event.target as Element).closest('button, a, label, [type=checkbox]');
    if (event.detail < 2) first = control;
    else if (control !== null && !(control === first && control.hasAttribute('data-repeats')))
      swallow(event);
  };
  const onKey = (event: KeyboardEvent): void => {
    if (
      event.repeat &&
      event.key === 'Enter' &&
      !(event.target as Element).matches('[data-repeats]')
    )
      swallow(event);
  };
  addEventListener('click', onClick, { capture: true });
  addEventListener('keydown', onKey, { capture: true });
}

function swallow(event: Event): void {
  event.preventDefault();
  event.stopPropagation();
}
