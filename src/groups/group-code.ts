/** The code-splitting entry for groups: loaded on demand, when the first group opens. */
export { copyGroup } from './bring-along.ts';
export { Farewells } from './farewells.ts';
export { GroupHandle } from './group-handle.ts';
export { runGroup } from './group-shell.ts';
export { stayBehind } from './moving.ts';
