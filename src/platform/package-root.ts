/** The package's folder. The bundles lie as deep below it as this module, so the path holds for them too. */
export const PACKAGE_ROOT = new URL('../../../', import.meta.url);
