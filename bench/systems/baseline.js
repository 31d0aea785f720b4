/** `withGossip` of the build that `--baseline` names. */
import { importBaseline } from '../lib/baseline.js';
import { gossipOf } from './hearsay/gossip.js';

/** @type {string[]} */
export const installs = [];
export const setup = 'the build of hearsay that `--baseline` names, with the same setup';
export const start = gossipOf(await importBaseline());
