/** The sentences that name a cause, for the console, `app.explain()` and the command. A node loads them on demand. */
import type { Explanation, PeerExplanation, WhyNot } from '../../base/delivery-trace-types.ts';
import { escaped } from './failure-text.ts';
import type { Problem } from './problem.ts';

/** The command may get it from a node of 0.7 or earlier, which omits the optional fields. */
export interface NamedExplanation extends Explanation {
  /** For the latest message, only its first 32 digits, by which the log knows it. */
  readonly id: string;
  readonly isOurs: boolean;
  readonly peers: readonly (PeerExplanation & { readonly name?: string })[];
  readonly hasOutbox?: boolean;
  /** The sentences of the app's problems. */
  readonly problems?: readonly string[];
}

export const KEEPER_REFUSALS = {
  forbidden: 'stores nothing for this node',
  full: 'has no room for this node',
  'no-outboxes': 'serves no outboxes. Start it with --store, or update it',
} as const;

const STATES: Readonly<Record<PeerExplanation['state'], string>> = {
  had: 'had it before',
  has: 'has it',
  sent: 'is being sent it',
  waiting: 'gets it soon',
  away: 'does not have it yet',
  refused: 'does not get it',
};

const REASONS: Readonly<Record<WhyNot, string>> = {
  'no-room': 'it reads too slowly',
  passing: 'the message goes through a proxy',
  'no-hops': 'the message has no hops left',
  silent: '`hops` is 0',
  invalid: 'the app does not forward this message',
  'not-a-pal': 'you have not added it',
  'not-mutual': 'it has not added you',
  'not-in-audience': 'it is outside the audience of the item',
  'no-label': 'it lacks the label in `tell`',
  blocked: 'you have blocked it',
  'not-listening': 'it runs no app of this name, or its `hear` excludes you',
  offline: 'it is offline',
  'at-keeper': 'the message waits for it at the relay, or it has read it there. Only an app of the same name reads it',
  'no-outbox':
    'the message is at the relay, but it has not shown that it reads outboxes there. It needs `outbox: true` and the same `keepers`',
  'keeper-away': 'no relay has taken the message yet',
  'keeper-full': 'the relay has no room for the message',
  'keeper-outdated': `the relay ${KEEPER_REFUSALS['no-outboxes']}`,
  'came-later': 'it became a pal, or subscribed, only after the message',
};

const NO_OUTBOX = 'it is offline. This app uses no `outbox`, so you must be online together';
const LAST_HOP =
  'Those who get it from here will not forward it. To reach their friends, its author must raise `hops`.';
const NO_MESSAGE = 'The app has no message yet.';
const IN_GROUP =
  'The app runs in a group, where each message goes to all members. `app.status` says what is unconfirmed.';

/** Why an app cannot read a message, by the event's `reason`. Any other reason is a schema's, and may quote data. */
const MISMATCHES: ReadonlyMap<string, string> = new Map([
  ['unknown-mark', 'which this app does not list. Compare the names in `events` or `marks`'],
  ['unknown-item', 'an item that this app does not list with a `key`. Compare the names and `key`'],
  ['not-an-item', 'which has a `key` only in this app. Compare `key`'],
  ['not-signed', 'which lacks the signature that this app requires. Compare `signed`'],
  ['no-nonce', 'which has another form in this app. Compare `signed` and `repeat`'],
  ['bad-signature', 'whose signature is false. Compare `signed`'],
  ['async-validator', 'for which the schema returned a promise. Use a synchronous schema'],
]);
const OTHER_SCHEMA = 'whose data do not fit the schema of this app. Compare the schemas and `signed`';

export function sentenceOf({ name, method, reason, peer }: Problem): string {
  switch (name) {
    case 'failed':
      return reason;
    case 'unknown-mark':
    case 'invalid-data': {
      const what = method === '' ? 'a message' : escaped(JSON.stringify(method));
      const cause = MISMATCHES.get(reason) ?? OTHER_SCHEMA;
      return `${peer === '' ? 'A peer' : `The peer ${peer.slice(0, 8)}`} sent ${what}, ${cause} at both ends. If its author runs another version of the app, update the older one.`;
    }
    case 'no-outboxes':
      return `The relay ${KEEPER_REFUSALS[name]}.`;
    case 'config-differs':
      return `A saved config overrides the code (${escaped(reason)}). Change it with \`app.configure\`.`;
    case 'not-accepted':
      return '`accept` has refused a message.';
    default:
      return escaped(reason.charAt(0).toUpperCase() + reason.slice(1)).replace(/\.?$/, '.');
  }
}

export function linesOf({
  id,
  from,
  isOurs,
  at,
  hops,
  peers,
  hasOutbox,
  problems,
}: NamedExplanation): readonly string[] {
  const label = (peer: string): string => {
    const name = peers.find((one) => one.peer === peer)?.name;
    return peer.slice(0, 8) + (name === undefined ? '' : ` (${escaped(name)})`);
  };
  const because = ({ state, reason = state === 'away' ? 'offline' : undefined }: PeerExplanation): string => {
    if (reason === undefined) return '';
    return `: ${reason === 'offline' && hasOutbox === false ? NO_OUTBOX : REASONS[reason]} (${reason})`;
  };
  const sender = from === undefined ? 'an unknown peer (with `pass`, that may be this node)' : label(from);
  const origin = isOurs ? 'published here' : `from ${sender}`;
  const time = at === undefined ? '' : ` at ${new Date(at).toISOString()}`;
  const hasLeft = peers.some(({ state, reason = state }) => ['has', 'sent', 'at-keeper'].includes(reason));
  return [
    `${id}: ${origin}${time}, with ${hops} ${hops === 1 ? 'hop' : 'hops'} left`,
    ...peers.map((one) => `  ${label(one.peer)} ${STATES[one.state]}${because(one)}`),
    ...(peers.length === 0 ? ['  The node has no pal and no link.'] : []),
    ...(hops === 1 && hasLeft ? [`  ${LAST_HOP}`] : []),
    ...(problems ?? []).flatMap((sentence) => sentence.split('\n')),
  ];
}

export function linesWithoutMessage(isInGroup: boolean, problems: readonly Problem[]): readonly string[] {
  return [isInGroup ? IN_GROUP : NO_MESSAGE, ...problems.map(sentenceOf)];
}
