/** All attacks, in the order of the table in bench/RESULTS.md. */
import type { Attack } from './attack.ts';
import { halfRequests, idleCallers, idleKeys, silentCallers, silentSockets } from './crowding.ts';
import { fullDisk, largeRumors, manyRumors } from './flooding.ts';
import { floodedGroup, wreckedGroup } from './groups.ts';
import { dialledVictim, fullLog, garbagePokes, passedData } from './wearing.ts';

export const ATTACKS: readonly Attack[] = [
  idleKeys,
  halfRequests,
  silentSockets,
  silentCallers,
  idleCallers,
  manyRumors,
  largeRumors,
  fullDisk,
  garbagePokes,
  passedData,
  fullLog,
  dialledVictim,
  floodedGroup,
  wreckedGroup,
];
