/** Moves to the terms. A link would replace the address's fragment, which holds the run. */

export const TermsButton = ({ label }: { label: string }) => (
  <button type="button" class="terms" onClick={() => document.getElementById('terms')?.focus()}>
    {label}
  </button>
);
