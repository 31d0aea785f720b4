/**
 * The code-splitting entry for groups: loaded on demand, when the first group opens. Other on-demand parts import the
 * code of groups from here, so that bundlers leave it in one chunk, which compresses better than several.
 */
export { loadRareCalls } from './api/membership-and-edit-calls-loader.ts';
export { GroupHandle } from './api/group-handle.ts';
export { runGroup } from './core/group-shell.ts';
export { protocolOf } from './protocol-versions.ts';
export { isRecord } from './sync/summaries.ts';
