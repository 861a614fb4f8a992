import { rmSync } from 'node:fs';
import { frontendName, isName } from '../../../base/ids.js';
import { credentialText } from '../../../platform/access/branch/credential.js';
import { pairOf } from '../../../platform/access/key-pairs.js';
import { drawSecret, readKeys } from '../../../platform/access/shared-keys.js';
import { argument, flag, usageError } from '../../../platform/flags/options.js';
import { processName, valueType } from '../../../platform/flags/values.js';
import { command } from '../../cli/command.js';
import { changeMembers, CLUSTER } from '../../cli/reach.js';
import { readSecretFile, writeSecretFile } from '../../cli/secret-files.js';
import { outputStream, reportingBeside } from '../../cli/streams.js';

const publicKeyText = valueType('the 43 characters that "hearsay enrol" has printed', (typed) =>
  /^[\w-]{43}$/.test(typed) ? typed : undefined,
);

export const enrolCommand = command({
  about: 'creates the credential of one branch, which it uses in place of the cluster key',
  notes: [
    'Run it at the voting members, as administrator. Move the file to the branch, and name it in --cluster-key there.',
    'The credential admits only this branch, and signs no token. "hearsay retire NAME --revoke" ends it.',
  ],
  options: {
    name: argument('NAME', 'the name of the branch', processName).required(),
    file: argument('FILE', 'the file to create, or - for standard output').default(null),
    publicKey: flag(
      '--public-key KEY',
      'in place of FILE: admit an existing credential again, after a restore has lost its enrolment',
      publicKeyText,
    ).default(null),
    clusterKey: flag(
      '--cluster-key FILE',
      'the key of the voting members, by which the branch recognises them',
    ).defaultFrom('HEARSAY_CLUSTER_KEY'),
    cluster: CLUSTER,
  },

  check({ name, file, publicKey }) {
    if ((file === null) === (publicKey === null))
      throw usageError(
        'give either FILE for a new credential, or --public-key for an existing one',
      );
    if (!isName(frontendName(name)))
      throw usageError(
        'NAME must have at most 29 characters, because the front end is called NAME-fe',
      );
  },

  async run({ name, file, publicKey, clusterKey, cluster }, surroundings) {
    if (file === null)
      return changeMembers({ cluster, json: false }, surroundings, (client) =>
        client.setCredential(name, publicKey),
      );
    if (clusterKey === null)
      throw usageError(
        'enrol needs --cluster-key FILE or HEARSAY_CLUSTER_KEY, with the key of the voting members',
      );
    const keyText = await readSecretFile(
      clusterKey,
      'name the key file of the voting members',
      surroundings,
    );
    const secret = drawSecret();
    const text = credentialText(name, secret, readKeys(keyText, clusterKey));
    const stream = outputStream(file, surroundings);
    // The file comes first, so that a wrong path enrols no credential whose secret is lost.
    if (stream === null) writeSecretFile(file, text, 'choose another name for the credential');
    const status = await changeMembers(
      { cluster, json: false },
      reportingBeside(file, surroundings),
      async (client) => {
        const pair = pairOf(secret);
        const change = await client.setCredential(name, pair.publicKey);
        await stream?.write([Buffer.from(text)]);
        const next = `move ${stream === null ? file : 'the credential'} to the branch, and name it in --cluster-key there`;
        return {
          ...change,
          message: `${change.message} with the public key ${pair.publicKey}: ${next}`,
        };
      },
    );
    if (status !== 0 && stream === null) rmSync(file);
    return status;
  },
});
