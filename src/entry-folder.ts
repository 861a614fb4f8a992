/** The folder of the package's entry points, such as index.js. The bundle keeps its chunks beside them, so this holds there too. */
export const ENTRY_FOLDER = new URL('./', import.meta.url);
