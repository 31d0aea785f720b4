/** The groups of the build that `--baseline` names. */
import { importBaseline } from '../lib/baseline.js';
import { groupsOf } from './hearsay/group.js';

/** @type {string[]} */
export const installs = [];
export const setup = 'the build of hearsay that `--baseline` names, with the same setup';
export const signs = 'each message';
export const encrypts = 'end to end, and links';
export const stores = 'every member';
export const { member, fill, open } = groupsOf(await importBaseline());
