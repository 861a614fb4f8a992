/** Shows those of the errors and warnings that are present. */

export const Troubles = ({ texts }: { texts: readonly (string | null | undefined)[] }) => (
  <>
    {[...new Set(texts)].map(
      (text) =>
        text && (
          <p class="trouble" role="alert">
            {text}
          </p>
        ),
    )}
  </>
);
