/** The code-splitting entry for groups: loaded on demand, when the first group opens. */
export { copyGroup } from './bring-along.ts';
export { GroupHandle } from './group-handle.ts';
export { runGroup } from './group-shell.ts';
export { goodbyeTaken$, stayOut } from './leaving.ts';
export { stayBehind } from './moving.ts';
export { TICK_MS } from './presence.ts';
