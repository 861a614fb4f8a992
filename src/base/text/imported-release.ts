/** The words for a service that runs on the engine of another release than its process. */

export const importedReleaseText = (release: string): string =>
  `runs the service on the engine of hearsay ${release}, which the service imports`;

export const IMPORT_REMEDY =
  "each repair of the engine needs its release in that import: install the command's release wherever the service gets hearsay from";
