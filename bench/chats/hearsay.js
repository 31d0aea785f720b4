/** The groups of this checkout. */
import { createNode } from 'hearsay';
import { groupsOf } from './hearsay/group.js';

export const installs = ['hearsay'];
export const setup = '`group.send` with the defaults, over WebSockets. Has membership, one order and receipts';
export const signs = 'each message';
export const encrypts = 'end to end, and links';
export const stores = 'every member';
export const { member, fill, open } = groupsOf({ createNode });
