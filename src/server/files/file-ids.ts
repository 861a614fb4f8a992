/** The id of a stored file has the content's hash, a digest of the scope, and the size. It is safe as a file name. */

export const isFileId = (text: string): boolean => /^[\da-f]{64}-[\da-f]{32}-\d{1,10}$/.test(text);
export const hashIn = (id: string): string => id.slice(0, 64);
export const scopeDigestIn = (id: string): string => id.slice(65, 97);
export const sizeIn = (id: string): number => Number(id.slice(98));
