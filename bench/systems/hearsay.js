/** `withGossip` of this checkout. */
import * as hearsay from 'hearsay';
import { gossipOf } from './hearsay/gossip.js';

export const installs = ['hearsay'];
export const setup = '`withGossip`, ws, encrypted, mutual pals, zod, LevelDB';
export const start = gossipOf(hearsay);
