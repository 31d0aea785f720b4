/** What only a group that runs needs. It is loaded with the first one. */
export { copyGroup } from './bring-along.ts';
export { GroupHandle } from './group-handle.ts';
export { runGroup } from './group-shell.ts';
export { stayBehind } from './moving.ts';
