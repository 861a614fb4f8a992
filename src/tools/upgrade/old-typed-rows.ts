/** How `apply` of editions 1 and 2 has decoded the rows of a typed statement. */

import {
  ANY_JSON,
  type Columns,
  type Encoding,
  encodingOfPart,
  isEncoded,
  type OtherDecoding,
  parsed,
  type Row,
  UNKNOWN,
} from '../../engine/typed/index.js';

export const OLD_DECODING: OtherDecoding = {
  tracing: {
    suppliesValues: () => true,
    followsRecursion: false,
    choicesAmong: (args, name) => args.slice(name === 'iif' ? 1 : 0),
    encodingOfPart: oldEncodingOfPart,
    encodingOfJson: (_whole, _part, isEmbedded) => (isEmbedded ? UNKNOWN : ANY_JSON),
    embeds: ({ kind }) => kind === 'JSONReferenceNode',
  },
  decodeRow,
};

/** Decodes only a declared part whose alternatives are all booleans, or all arrays and objects. */
function oldEncodingOfPart(whole: Encoding, step: string): Encoding {
  const part = encodingOfPart(
    whole.filter(({ kind }) => kind === 'json'),
    step,
  );
  return part.every(({ kind }) => kind === part[0]?.kind) ? part : UNKNOWN;
}

/** Decodes each column by its first encoded alternative. */
function decodeRow(row: Row, columns: Columns): void {
  for (const [name, encoding] of columns) {
    const [form, stored] = [encoding.find(isEncoded), row[name]];
    if (form === undefined || stored === null || stored === undefined) continue;
    if (form.kind === 'boolean') row[name] = Boolean(stored);
    else if (typeof stored === 'string') row[name] = parsed(name, stored);
    if (form.kind !== 'rows') continue;
    for (const inner of [row[name]].flat()) decodeRow(inner as Row, form.columns);
  }
}
