/** Imports an internal module of the build, which has no declarations for it. @param {string} path below dist */
export const built = (path) => import(new URL(`../../dist/${path}.js`, import.meta.url).href);
