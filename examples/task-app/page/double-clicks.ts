/** The second click of a double click would repeat an update, or hit the control that has moved under the pointer. */
export function ignoreDoubleClicks() {
  function onClick(event: MouseEvent) {
    if (event.detail < 2 || !(event.target as Element).closest('button, label, a')) return;
    event.preventDefault();
    event.stopPropagation();
  }
  addEventListener('click', onClick, { capture: true });
}
