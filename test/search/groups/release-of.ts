/** The library that a device runs. */
import { openDoc, whenSaved } from '../../../src/integrations/yjs/index.ts';
import { defineMarks } from '../../../src/marks/define-marks.ts';
import { startNode } from '../../../src/full/node.ts';
import { withGossip } from '../../../src/full/with-gossip.ts';
import type { Device } from './device.ts';
import * as earlier from './earlier-release.ts';

export type Release = typeof earlier;

export const releaseOf = ({ traits }: Pick<Device, 'traits'>): Release =>
  traits.isEarlier === true ? earlier : { defineMarks, openDoc, startNode, whenSaved, withGossip };
