/** Keeps passwords, tokens and keys out of messages that repeat what a user gave. */

/** A mistyped URL may have `/`, `@` or blanks in its password, so the password ends at the last `@`. */
const URL_PASSWORD = /(:\/\/[^:/@\s]*:)(?!\d+\/?["',:;]?\s).{0,1024}@/g;
const PASSWORD_PARAMETER = /(password=)(?!FILE\b)[^&\s"]+/gi;
const TOKEN = /\beyJ[\w-]{8,1024}\.[\w.-]+/g;

export const withoutSecrets = (text: string): string =>
  text.replace(URL_PASSWORD, '$1…@').replace(PASSWORD_PARAMETER, '$1…').replace(TOKEN, 'eyJ…');

/** A key as hex or Base64, several lines of a key file, PEM, or a part of a token. */
const SECRET_AS_PATH = /^(?:[\w-]{32,}|[\w+/]{32,}=+)$|\n|-----BEGIN|\beyJ[\w-]{8}/;

/** Hides each of `paths` in the message that looks like a secret given in place of its file. */
export const withoutSecretPaths = (message: string, paths: readonly string[]): string =>
  paths
    .filter((path) => SECRET_AS_PATH.test(path.trim()))
    .reduce(
      (text, path) => text.replaceAll(path, '[hidden: looks like a secret, not a path]'),
      message,
    );
