/** Builds the web page's list of people from a node's pals, links, and the metrics of one app. */
import type { PeerId } from '../../base/ids.ts';
import type { PeerMetrics } from '../../base/metrics-types.ts';
import type { HearsayNode } from '../../full/hearsay-node.ts';
import type { PersonView } from './page-protocol.ts';

/** The most people that the web page lists, connected ones first (our choice). A longer table would be hard to read. */
const MAX_PEOPLE = 150;

/** Maps each device to its person's id. The user's devices map to this node's id. */
export function personIdsOf({ id: our, me, pals }: HearsayNode): ReadonlyMap<string, string> {
  const friends = pals.people().flatMap(({ id, devices }) => devices.map((device) => [device, id] as const));
  return new Map([...friends, ...me.devices.map(({ id }) => [id, our] as const)]);
}

export function personViewsOf(node: HearsayNode, app: string, nameOf: (peer: PeerId) => string): readonly PersonView[] {
  const [targets, leeches] = [new Set(node.pals.targets()), new Set(node.pals.leeches())];
  const links = new Map(node.links().map((link) => [link.peer, link]));
  const figures = new Map(
    node
      .metrics()
      .apps.find(({ name }) => name === app)
      ?.peers.map((one) => [one.peer, one]),
  );
  const known = new Map(node.pals.people().map(({ id, devices }) => [id, devices]));
  const seen = new Set([...known.values(), node.me.devices.map(({ id }) => id)].flat());
  for (const id of [...targets, ...leeches, ...figures.keys()]) if (!seen.has(id)) known.set(id, [id]);
  const everybody = [...known].map(([id, devices]) => ({ id, devices, link: devices.find((one) => links.has(one)) }));
  const connected = everybody.filter(({ link }) => link !== undefined);
  const shown = [...connected, ...everybody.filter(({ link }) => link === undefined)].slice(0, MAX_PEOPLE);
  return shown.map(({ id, devices, link }): PersonView => {
    const sum = (count: (one: PeerMetrics) => number): number =>
      devices.reduce((all, one) => all + (figures.has(one) ? count(figures.get(one)!) : 0), 0);
    const [isTarget, isLeech] = [targets, leeches].map((some) => devices.some((one) => some.has(one)));
    return {
      id,
      devices,
      name: nameOf(id),
      relation: isTarget === true ? (isLeech === true ? 'friend' : 'asked') : isLeech === true ? 'asks' : 'near',
      ...(link !== undefined && { link: shownLink(links.get(link)!) }),
      told: sum(({ told }) => told),
      heard: sum(({ heard, copies }) => heard + copies),
      spared: sum(({ spared }) => spared),
      waiting: sum(({ waiting }) => waiting),
    };
  });
}

function shownLink({
  isCarried,
  via,
  address,
  sentBytes,
  receivedBytes,
  rttMs,
}: ReturnType<HearsayNode['links']>[number]): NonNullable<PersonView['link']> {
  return {
    ...(isCarried && { via: via ?? '' }),
    ...(address !== undefined && { address }),
    ...(rttMs !== undefined && { rttMs }),
    sentBytes,
    receivedBytes,
  };
}
