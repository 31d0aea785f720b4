/** The code-splitting entry for groups: loaded on demand, when the first group opens. */
export { GroupHandle } from './group-handle.ts';
export { runGroup } from './group-shell.ts';
