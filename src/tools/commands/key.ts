import { readFileSync } from 'node:fs';
import { isSuccessionLine, successionLine } from '../../platform/access/branch/key-succession.js';
import { secretText } from '../../platform/access/secret-text.js';
import { drawSecret, keyOf, readKeys, signingKey } from '../../platform/access/shared-keys.js';
import { FatalError, thrownText } from '../../base/errors.js';
import { withoutSecretPaths } from '../../base/text/secrets.js';
import { printable } from '../../base/text/printable.js';
import { argument } from '../../platform/flags/options.js';
import { oneOf } from '../../platform/flags/values.js';
import { command } from '../cli/command.js';
import { expectEditable, writeSecretFile } from '../cli/secret-files.js';
import { outputStream, reportingBeside } from '../cli/streams.js';

const HEAD =
  '# Keep this file secret: it admits replicas. One key per line; the last key signs tokens.';

const AFTER_ADD =
  "the new key signs tokens from now on; older tokens end when you delete the old key's line, so replace them first";

export const keyCommand = command({
  about: 'creates a key file for a cluster, or adds a key to the file',
  notes: [
    'To rotate the key without downtime, add a key and copy the file to all replicas and front ends, then to ' +
      'programs that issue tokens. The new key signs from then on. Once the older tokens are replaced or expired, ' +
      'delete the line of the old key everywhere. Running processes reload the file.',
    'A branch with a credential needs no new file. Keep the comments that "add" writes: by them, a branch that was closed recognises the new key.',
  ],
  options: {
    action: argument('make|add', 'the action', oneOf(['make', 'add'])).required(),
    file: argument('FILE', 'the key file; for make, - is standard output').required(),
  },

  async run({ action, file }, surroundings) {
    const secret = drawSecret();
    if (action === 'add') expectEditable(file);
    const text = action === 'add' ? withKey(textOf(file), secret, file) : `${HEAD}\n${secret}\n`;
    const stream = outputStream(file, surroundings);
    if (stream === null)
      writeSecretFile(file, text, action === 'add' ? null : '"hearsay key add" adds a key to it');
    else await stream.write([Buffer.from(text)]);
    const words = `${stream?.name ?? file} has the new key ${keyOf(secret).id}: copy it to every machine of the cluster, except branches with a credential`;
    reportingBeside(file, surroundings).stdout.write(`${printable(words)}\n`);
    if (action === 'add') surroundings.stderr.write(`${AFTER_ADD}\n`);
    return 0;
  },
});

/** Appends a key. Throws HearsayError INVALID if the text is not a key file or has too many keys. */
function withKey(text: string, secret: string, file: string): string {
  const succession = successionLine(signingKey(readKeys(text, file)), keyOf(secret));
  const lines = text.trimEnd().split('\n');
  // Scripts take the new key from the last line, and delete the old key from the second line.
  const others = lines.filter((line) => !isSuccessionLine(line));
  const longer = [...others, ...lines.filter(isSuccessionLine), succession, secret, ''].join('\n');
  readKeys(longer, file);
  return longer;
}

function textOf(file: string): string {
  try {
    return secretText(readFileSync(file));
  } catch (cause) {
    throw new FatalError(withoutSecretPaths(`cannot read ${file}: ${thrownText(cause)}`, [file]));
  }
}
