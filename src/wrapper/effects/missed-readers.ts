/**
 * Reports whom a message misses because trust has changed between its call and its publication. It was never in those
 * people's backlogs, so their audit cannot count it.
 */
import type { Readership } from '../../base/address-book.ts';
import type { Bowl, Effect, FactEffect } from '../../base/agent.ts';
import type { PeerId } from '../../base/ids.ts';
import { isOwnDevice } from '../../base/own-devices.ts';
import { strandedEvent, type StrandedCode } from '../../base/stranded-event.ts';
import { hostOf } from '../../base/wrapper-host.ts';
import type { MarkCodec } from '../../marks/define-marks.ts';
import type { GossipConfig } from '../config.ts';
import { labelsIn } from './addressing.ts';
import { audienceOf } from './chosen-audience.ts';
import { eventEffect } from './event-effects.ts';
import { narrowest, readershipsOf } from './message-moment.ts';

export function missedReports(message: FactEffect, marks: MarkCodec, config: GossipConfig, bowl: Bowl): Effect[] {
  const readerships = readershipsOf(message, config, bowl);
  if (readerships === undefined) return [];
  const audience = audienceOf(message, marks);
  const limits = readerships.map((one) => (one.config as GossipConfig).hops);
  const hops = Math.min(Math.max(...limits), message.hops ?? Infinity, audience?.hops ?? Infinity);
  if (hops === 0) return [];
  if (Math.min(config.hops, ...limits) === 0) return [eventEffect(strandedEvent('paused', 1))];
  // A message under `pass` has the readers of its proxy, and one that would miss a named person is refused.
  if (config.pass !== false) return [];
  const labels = audience?.to && labelsIn(audience);
  const readersIn = ({ people, members }: Readership): readonly PeerId[] =>
    (labels?.flatMap((label) => members.get(label) ?? []) ?? [...people.keys()]).filter((one) => people.has(one));
  const present = hostOf(bowl).addressBook.readershipUnder(config).people;
  const personOf = (device: PeerId): PeerId =>
    present.get(device) ?? readerships.find(({ people }) => people.has(device))?.people.get(device) ?? device;
  const admitted = new Set(present.values());
  const reached = new Set(
    readersIn(narrowest(readerships))
      .map(personOf)
      .filter((one) => admitted.has(one)),
  );
  const meant = new Map(readerships.flatMap(readersIn).map((device) => [personOf(device), device]));
  const mayArrive = labels === undefined && (config.tell === 'anybody' || Math.min(hops, config.hops) > 1);
  return [...meant]
    .filter(([person, device]) => !reached.has(person) && !isOwnDevice(device, bowl))
    .map(([, device]) => eventEffect(strandedEvent(codeOf(device, mayArrive, config, bowl), 1, device)));
}

function codeOf(peer: PeerId, mayArrive: boolean, config: GossipConfig, bowl: Bowl): StrandedCode {
  const refusal = hostOf(bowl).addressBook.refusalOf(peer, config);
  if (refusal === 'blocked' || refusal === 'not-mutual') return refusal;
  if (mayArrive) return 'indirect';
  if (hostOf(bowl).traits.answersWatches) return 'on-watch';
  if (refusal === undefined) return 'batched';
  return refusal === 'no-label' ? 'excluded' : 'parted';
}
