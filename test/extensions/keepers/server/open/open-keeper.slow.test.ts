import { createEmbedded } from './storage/embedded.ts';
import { openKeeperSuite } from './suite.ts';

openKeeperSuite(createEmbedded);
