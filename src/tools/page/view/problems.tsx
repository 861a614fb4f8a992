/** Shows those of the errors and warnings that are present. */

export const Problems = ({ texts }: { texts: readonly (string | null | undefined)[] }) => (
  <>
    {[...new Set(texts)].map(
      (text) =>
        text && (
          <p class="problem" role="alert">
            {text}
          </p>
        ),
    )}
  </>
);
