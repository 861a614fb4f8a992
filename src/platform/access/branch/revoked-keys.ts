/** The revoked keys of branches in the cluster's key file, which a restore does not turn back (rule M6). */

/** A comment, because the same file holds the keys. */
export const revokedKeyLine = (branch: string, publicKey: string): string =>
  `# revoked branch ${branch} ${publicKey}`;

export const readRevokedKeys = (text: string): string[] =>
  Array.from(text.matchAll(/^\s*# revoked branch \S+ ([\w-]{43})\s*$/gm), ([, key = '']) => key);
