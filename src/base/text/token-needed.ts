/** The refusals of a client without a token. */

export const TOKEN_REMEDY =
  'log in, or ask an administrator for one: "hearsay token make --user USER" makes it';

export const TOKEN_NEEDED = `a token is needed here (--token, HEARSAY_TOKEN, or the HTTP header "Authorization: Bearer TOKEN"): ${TOKEN_REMEDY}`;

/** Equal for every operation, so that a guest cannot learn which operations exist (rule A51). */
export const NOT_PUBLIC = `${TOKEN_NEEDED}; only a query with \`public: true\` runs without a token, and \`anonymous\` is not enough`;
