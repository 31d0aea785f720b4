/** Formats the output of `hearsay status`: the whole node on one screen. */
import type { AppMetrics, Link, OutboxMetrics } from '../../../base/metrics-types.ts';
import type { PalOutlook } from '../../../extensions/control/controlled-node.ts';
import type { NodeStatus } from '../../../extensions/control/request-handler.ts';
import { printable } from '../terminal-output.ts';
import { settingText } from './config.ts';

/** The most pals that are listed, sorted by the time of their next connection attempt (our choice: one screen). */
const MAX_PALS = 20;
/** A pal's absence is printed once it has lasted this long. */
const LONG_SECONDS = 60 * 60;
/** After this absence, the output suggests removing the pal (our choice: as long as a `hey` is retried). */
const GONE_SECONDS = 30 * 24 * 60 * 60;

/** Labels a peer as `name (id)`, or by the id alone if it has no name. */
type PeerLabeller = (peer: string, id: string) => string;

export function statusLines({
  id,
  dir,
  addresses,
  reach,
  offline,
  pid,
  upSeconds,
  pals,
  outlook,
  names,
  kept,
  links,
  metrics,
  topics,
}: NodeStatus): readonly string[] {
  const called: PeerLabeller = (peer, id) => (names[peer] === undefined ? id : `${printable(names[peer])} (${id})`);
  const rows: [string, string][] = [
    ['id', id],
    ['directory', dir],
    ...addresses.map((address): [string, string] => ['address', address]),
    ['reach', reach],
    ...(offline === undefined ? [] : [['offline', offline] as [string, string]]),
    ['process', `${pid}, up ${upSeconds} s`],
    ['peers', `${links.length} connected`],
    ...links.map((link): [string, string] => ['link', linkText(link, called)]),
    ['traffic', `${bytes(metrics.sentBytes)} sent, ${bytes(metrics.receivedBytes)} received`],
    ['pals', `mutuals ${pals.mutuals}, targets ${pals.targets}, leeches ${pals.leeches}`],
    ...palLines(outlook).map((text): [string, string] => ['pal', text]),
    ...(kept === undefined || kept.bytes === 0 ? [] : [['keeps', keptText(kept)] as [string, string]]),
    ...outboxLines(metrics.outbox).map((text): [string, string] => ['outbox', text]),
    ['seen', `${metrics.seen} messages`],
    ...topics.map(({ name, config, group }): [string, string] => {
      const counts = countsText(
        metrics.apps.find((app) => app.name === name),
        called,
      );
      if (group !== undefined) return ['group', `${printable(group)}: ${counts}`];
      const settings = Object.entries(config).map(([field, value]) => `${field} ${settingText(value as never)}`);
      return ['topic', `${name}: ${counts}; ${settings.join(', ')}`];
    }),
  ];
  return rows.map(([name, value]) => `${name.padEnd('directory'.length)}  ${value}`);
}

function linkText(
  { peer, isCarried, via, address, sentBytes, receivedBytes, rttMs }: Link,
  called: PeerLabeller,
): string {
  const way = isCarried ? `through ${via === undefined ? 'a friend' : called(via, via)}` : 'direct';
  const trip = rttMs === undefined ? [] : [`${rttMs.toFixed(rttMs < 10 ? 1 : 0)} ms`];
  return [
    called(peer, peer),
    way,
    ...trip,
    `${bytes(sentBytes)} sent, ${bytes(receivedBytes)} received`,
    address === undefined ? 'it dialled us' : `at ${address.replace(/#.*/, '')}`,
  ].join(', ');
}

/** Summarises the encrypted messages that this node stores as a keeper. */
export function keptText(kept: NonNullable<NodeStatus['kept']>): string {
  const owners = `${kept.friends} ${kept.isForAnybody === true ? 'user' : 'friend'}${kept.friends === 1 ? '' : 's'}`;
  return `${bytes(kept.bytes)} of sealed messages for the groups of ${owners}`;
}

function outboxLines(outbox: OutboxMetrics | undefined): readonly string[] {
  if (outbox === undefined) return [];
  const { envelopes, bodies, readers, pals, isFull, keepers } = outbox;
  const states = {
    connecting: 'connecting',
    ready: 'connected',
    away: 'out of reach',
    outdated: 'needs --store',
  };
  return [
    `envelopes ${envelopes} (${bytes(outbox.bytes)}), large messages ${bodies}, read by ${readers} of ${pals} pals`,
    ...keepers.map(({ address, state }) => `${address.replace(/#.*/, '')}: ${states[state]}`),
    ...(isFull ? ['a relay is full, so some messages wait here'] : []),
  ];
}

function countsText(app: AppMetrics | undefined, called: PeerLabeller): string {
  if (app === undefined) return 'not running';
  const waiting = app.peers
    .filter((peer) => peer.waiting > 0)
    .map((peer) => `, ${peer.waiting} waiting for ${called(peer.peer, peer.peer.slice(0, 8))}`);
  return `${app.published} published, ${app.received} received, ${app.relayed} relayed${waiting.join('')}`;
}

/** Formats a size, such as `3 bytes` or `1.2 MB`. */
function bytes(count: number): string {
  const units = ['bytes', 'kB', 'MB', 'GB', 'TB'];
  const power = Math.min(Math.floor(Math.log10(Math.max(count, 1)) / 3), units.length - 1);
  return `${(count / 1_000 ** power).toFixed(power === 0 ? 0 : 1)} ${units[power]}`;
}

/** Lists the pals that have no direct link, or have a connection attempt scheduled. */
function palLines(outlook: readonly PalOutlook[]): readonly string[] {
  const all = outlook.filter(({ link, next }) => link !== 'direct' || next !== undefined);
  const soonest = all.sort((a, b) => (a.next?.inSeconds ?? 0) - (b.next?.inSeconds ?? 0));
  return [
    ...soonest.slice(0, MAX_PALS).map(palLine),
    ...(all.length > MAX_PALS ? [`${all.length - MAX_PALS} more`] : []),
  ];
}

/** Formats one pal's state, such as `Bob (f3a91b2c): next try in 40 s, because nobody answered twice`. */
export function palLine({ peer, name, link, forSeconds = 0, next }: PalOutlook): string {
  const id = peer.slice(0, 8);
  const isLong = link === 'none' && forSeconds >= LONG_SECONDS;
  const now = { direct: 'connected', carried: 'connected through a friend', none: 'dialling now' }[link];
  const texts = [
    ...(isLong ? [`away for ${duration(forSeconds)}`] : link !== 'none' || next === undefined ? [now] : []),
    ...(next === undefined ? [] : [nextText(next, isLong)]),
  ];
  const gone = forSeconds >= GONE_SECONDS && isLong ? `. Gone for good? Run \`hearsay pals part ${peer}\`` : '';
  return `${name === undefined ? id : `${printable(name)} (${id})`}: ${texts.join(', ')}${gone}`;
}

function nextText({ how, inSeconds, failures, why }: NonNullable<PalOutlook['next']>, isLong: boolean): string {
  const when = inSeconds === 0 ? 'now' : `in ${duration(inSeconds)}`;
  const times = ['', 'once', 'twice'][failures] ?? `${failures} times`;
  switch (how) {
    case 'direct':
      return `next try without that friend ${when}${failures === 0 ? '' : `, because it failed ${times}`}`;
    case 'door':
      return `next try to be reachable through it ${when}, because it ${why === 'refused' ? 'refused' : `failed ${times}`}`;
    case 'ask-friends':
      return 'no address is known, so your node asks the friends that you have in common';
    case 'dial':
      if (isLong) return `next try ${when}`;
      if (why === 'full') return `next try ${when}, because all links of this node are in use`;
      return `next try ${when}, because ${why === 'lost' ? 'the link was lost' : `nobody answered ${times}`}`;
  }
}

/** Formats a duration, such as `40 s` or `3 days`. */
function duration(seconds: number): string {
  const units = [
    ['day', 86_400],
    ['hour', 3_600],
    ['min', 60],
  ] as const;
  const [unit, length] = units.find(([, each]) => seconds >= each) ?? ['s', 1];
  const count = Math.round(seconds / length);
  return `${count} ${unit}${count > 1 && length >= 3_600 ? 's' : ''}`;
}
