import { createEmbedded } from '../../../../store/keeper/embedded.ts';
import { openKeeperSuite } from './suite.ts';

openKeeperSuite(createEmbedded);
