/** Shows a text whose names, such as rm-1:2, do not break at their hyphens. */

const NAME = /((?:rm|fe)-\d\S*)/;

export function Prose({ text }: { text: string }) {
  const parts = text.split(NAME);
  return (
    <>{parts.map((part, index) => (index % 2 === 0 ? part : <span class="name">{part}</span>))}</>
  );
}
