// Makes the tables of docs/reference/limits.md from the constants in `src`, and the docstrings of src/base/limits.ts:
//   npm run limits [-- --check]
import { readFileSync, writeFileSync } from 'node:fs';
import process from 'node:process';
import { runInNewContext } from 'node:vm';

/** Limits beside the code that keeps them: by heading, what they bound and where they are. */
const ELSEWHERE = {
  Groups: [
    [
      'Messages on a device. Past it, whoever wrote most loses the oldest there.',
      'groups/api/group-options.ts DEFAULT_RETENTION.messages',
      'groups/api/group-options.ts DEFAULT_RETENTION.bytes',
    ],
    ['One message', 'base/limits.ts HARD_MAX_PAYLOAD_BYTES'],
    [
      'A message with `ephemeral: true`, with its signature and encryption',
      'base/limits.ts DEFAULT_LIMITS.maxPayloadBytes',
    ],
    ['How much smaller than that a status of `show` has to be', 'groups/presence/own-status.ts HEARTBEAT_BYTES'],
    [
      'Devices in all, and those that one person may let in',
      'groups/membership/v1/v1-roster.ts MAX_DEVICES',
      'groups/membership/v1/v1-roster.ts MAX_ADMITTED',
    ],
    [
      'Messages with `ephemeral: true`: at once, and then a second',
      'groups/presence/ephemeral-limiter.ts BURST',
      'groups/presence/ephemeral-limiter.ts PER_SECOND',
    ],
    [
      'Messages of all [apps in a group](../guides/wrap-your-app.md#in-a-group), as a share of `maxSavedBytes`: up to which a device writes, and up to which it stores those of others',
      'groups/messages/app-entries.ts WRITE_SHARE',
      'groups/messages/app-entries.ts STORE_SHARE',
    ],
    ['Share of the first of these at which apps get `nearly-full`', 'node/in-group/log-status.ts NEARLY_FULL_SHARE'],
    [
      'How much smaller than one message the data of an app have to be',
      'node/in-group/message.ts ENTRY_OVERHEAD_BYTES',
    ],
    [
      'Revoked messages of apps whose content a device keeps for agents',
      'groups/messages/app-entries.ts MAX_REVOKED_BYTES',
    ],
    [
      'Gaps in the messages of apps: those of one author that a device tracks, and those in one request',
      'groups/messages/app-log.ts MAX_HOLES',
      'groups/messages/app-entries.ts MAX_ASKED',
    ],
    [
      'Invites, and removals, that one device can sign in a group without roles',
      'groups/membership/statements.ts MAX_PER_GRANT',
    ],
    [
      'Take-backs that members remember after the history has dropped them',
      'groups/messages/tombstones.ts MAX_TOMBSTONES',
    ],
    ['Headers without content that wait in memory for their take-back', 'groups/messages/erasure/eraser.ts MAX_BLANKS'],
    [
      'Live messages of a group whose ids a member holds in RAM, whatever `retention` says',
      'runtime/broadcast/flooder.ts MAX_MESSAGES',
    ],
    ['Taken-back attachments of a group that `send` still refuses', 'groups/attachments/taken-back-files.ts MAX_SPENT'],
    ['Schemas that look alike and share one object of a group', 'groups/api/schema-facades.ts MAX_SCHEMAS'],
    [
      'Values of one depth that are tested one by one for whether a schema needs them',
      'marks/outgoing-data.ts MAX_SINGLY',
    ],
    ['Groups that were left offline, and whose goodbye waits', 'groups/invites/directory-agent.ts MAX_PENDING_LEAVES'],
    ['Groups that were left, and whose goodbye a device remembers', 'groups/invites/directory-agent.ts MAX_PASTS'],
    ['Messages that a device repairs after it ran on an old copy', 'groups/messages/forks.ts MAX_COMPARED'],
    [
      'Backups of one device that `me.revoke` can end in every group before they are used',
      'groups/devices/revocation.ts MAX_DETAILED',
    ],
    [
      'One value in a document. A larger one stays on its device.',
      'integrations/yjs/shared-document.ts MAX_VALUE_BYTES',
    ],
    ['A difference of your own shared data', 'groups/sync/replicas.ts MAX_PACKED_BYTES'],
  ],
  'Groups with roles': [
    [
      'Devices and open places of links, and admissions on record. A node invites up to half of the second.',
      'groups/membership/v3/v3-roster.ts MAX_OPEN',
      'groups/membership/v3/evaluation.ts MAX_GRANTS',
    ],
    [
      'Devices and backups of one person on record. A node links up to half of them.',
      'groups/membership/v3/evaluation.ts MAX_CLAIMS',
    ],
    [
      'Admissions, and removals, that one device has on record',
      'groups/membership/v3/evaluation-turn.ts QUOTAS.add',
      'groups/membership/v3/evaluation-turn.ts QUOTAS.remove',
    ],
    [
      'Void messages of all readers in a group, and the bytes of those and of void app entries, each',
      'groups/roles/void-quota.ts MAX_VOID_MESSAGES',
      'groups/roles/void-quota.ts MAX_VOID_BYTES',
    ],
    ['Readers that one device has made, and has on record', 'groups/membership/v3/evaluation-turn.ts QUOTAS.restrict'],
    [
      'Former members of one inviter whose messages stay, and the same from 1,024 admissions on',
      'groups/membership/v3/garbage-collection.ts MAX_FORMER_AUTHORS',
      'groups/membership/v3/garbage-collection.ts MIN_FORMER_AUTHORS',
    ],
  ],
  'Names and data': [
    ['The name of a person, a group, a topic, an agent, a mark or a label', 'marks/names.ts MAX_NAME_BYTES'],
    ['Labels of one friend', 'pals/core/lists.ts MAX_LISTS_PER_PAL'],
    [
      'Levels of nesting in data. A message in a group has one less, and a status two less.',
      'marks/payload-format.ts MAX_DEPTH',
    ],
  ],
  Invites: [
    ['Characters of a link', 'pals/pasted-link.ts MAX_LINK_LENGTH'],
    ['Characters of a pasted text in which a link is found', 'pals/pasted-link.ts MAX_TEXT_LENGTH'],
    ['Links in a pasted text that are tried', 'pals/pasted-link.ts MAX_LINKS'],
    ['People for one invite', 'pals/invite-table.ts MAX_PEOPLE'],
    [
      'How long it works, by default and at most',
      'pals/invite-link.ts INVITE_LIFE_MS',
      'pals/invites.ts MAX_INVITE_LIFE_MS',
    ],
    [
      'Devices that a link for any member names, and their ids and addresses',
      'groups/invites/any-member/link-format.ts MAX_CONTACTS',
      'groups/invites/any-member/link-format.ts MAX_CONTACT_BYTES',
    ],
    [
      'How long such a link keeps its places after it has expired, unless the inviter needs them',
      'groups/invites/any-member/link-keys.ts GRACE_MS',
    ],
    ['Such links whose attempts a newcomer remembers', 'groups/invites/any-member/link-redeemer.ts MAX_ATTEMPTS'],
    ['Invites of one node. Past it, the one that expires first ends.', 'pals/invite-table.ts MAX_INVITES'],
  ],
  Files: [
    ['One file', 'groups/files/attachment.ts MAX_FILE_BYTES'],
    [
      'Files of a new message that load by themselves, each, and how many',
      'groups/files/group-files.ts LOADED_BYTES',
      'groups/files/attachment.ts MAX_IN_MESSAGE',
    ],
    [
      'A file name, in characters and in bytes',
      'groups/files/attachment.ts MAX_NAME_CHARACTERS',
      'groups/files/attachment.ts MAX_NAME_BYTES',
    ],
    ['Your files in one backup', 'groups/attachments/backed-up-files.ts MAX_BACKUP_BYTES'],
    [
      'Files that `notKept` lists, and their age',
      'groups/attachments/keeper-files.ts MAX_RECENT',
      'groups/attachments/keeper-files.ts RECENT_MS',
    ],
    ['Members that a file comes from at once', 'groups/files/download-scheduler.ts MAX_SOURCES'],
    [
      'The latest files of one person at friends who keep, in bytes and in number',
      'groups/attachments/keeper-files.ts KEPT_BYTES',
      'groups/attachments/keeper-files.ts MAX_KEPT',
    ],
  ],
  Gossip: [
    ['Blocked devices', 'pals/block-list.ts MAX_BLOCKED'],
    ['Subscribers that an app recognises as returning', 'wrapper/saved/known-subscribers.ts MAX_KNOWN_SUBSCRIBERS'],
    [
      'Calls of an object between two snapshots, and newest calls that a snapshot leaves out',
      'wrapper/object/replica.ts SNAPSHOT_EVERY',
      'wrapper/object/replica.ts SNAPSHOT_LAG',
    ],
    [
      'Calls that a start replays before it saves the state behind them, and the largest such state',
      'wrapper/object/replica.ts TIP_AFTER',
      'wrapper/object/replica.ts MAX_TIP_BYTES',
    ],
    [
      'New messages after which an app writes a checkpoint of its log when it starts or closes',
      'runtime/host/rumors/agent-rumors.ts CHECKPOINT_AT_REST',
    ],
    ['Hops of a message', 'base/limits.ts MAX_HOPS'],
    ['Messages of one app that its node can still pass on', 'runtime/host/rumors/agent-rumors.ts MAX_RUMORS'],
    [
      'Old ones among them, for friends who are away',
      'runtime/exchange/log.ts RETAINED_SHARE',
      'runtime/exchange/peers.ts RETENTION_SECONDS',
    ],
    [
      'The latest ones, for newcomers where anybody may listen',
      'runtime/exchange/rumor-sender.ts RECENT_SECONDS',
      'runtime/exchange/rumor-sender.ts MAX_RECENT',
      'runtime/exchange/rumor-sender.ts MAX_RECENT_BYTES',
    ],
    [
      'Messages of one app in RAM, and waiting for the disk. A peer that sends more loses its link.',
      'runtime/host/rumors/agent-rumors.ts MAX_BYTES',
      'runtime/exchange/log.ts MAX_UNWRITTEN_BYTES',
    ],
    [
      'Messages that a subscriber may leave unacknowledged, and with those that it asked for',
      'runtime/exchange/peer.ts WINDOW',
      'runtime/exchange/peer.ts MAX_IN_FLIGHT',
    ],
    [
      'Offered messages that an app lacks. Past it, the peer that offered most loses its link.',
      'runtime/exchange/wanted-rumors.ts MAX_WANTED',
    ],
  ],
  'Friends who keep': [
    [
      'Everything that a node keeps. Past it, the person who takes up most loses the oldest files, then the oldest messages.',
      'groups/keepers/server/keeper-agent.ts KEEPER_STORE_LIMITS.maxBytes',
    ],
    [
      'Groups, documents of each, and how long an unused group stays',
      'groups/keepers/server/keeper-agent.ts KEEPER_STORE_LIMITS.maxShelves',
      'groups/keepers/server/keeper-agent.ts KEEPER_STORE_LIMITS.maxChains',
      'groups/keepers/server/keeper-agent.ts KEEPER_STORE_LIMITS.unusedMs',
    ],
    [
      'Letters that wait for one device, and letters of one writer',
      'groups/keepers/server/keeper-agent.ts MAILBOX_LIMITS.maxWaiting',
      'groups/keepers/server/keeper-agent.ts MAILBOX_LIMITS.maxWritten',
    ],
    [
      'Friends whom a group asks, and who keep for it',
      'groups/keepers/client/group-keepers.ts MAX_ASKED',
      'groups/keepers/client/keeper-sync.ts MAX_KEEPERS',
    ],
    [
      'Traffic of a group for [redactions](../guides/offline-delivery.md#messages-that-are-taken-back) at one keeper: at once, and then an hour',
      'groups/keepers/redaction/uploads.ts BURST_BYTES',
      'groups/keepers/redaction/uploads.ts HOURLY_BYTES',
    ],
    [
      "Stretches of a group's chains in which a device can redact its uploads, and the items of each. Past it, it forgets the oldest.",
      'groups/keepers/redaction/uploads.ts MAX_SPANS',
      'groups/keepers/redaction/uploads.ts SPAN_ITEMS',
    ],
    ['One letter. More goes into several.', 'groups/keepers/server/wire.ts MAX_MAILBOX_ITEM_BYTES'],
    ['Keepers that are friends of other members only', 'groups/keepers/client/group-keepers.ts MAX_ANNOUNCED'],
    [
      'Keepers of departed members that a device still has to read',
      'groups/keepers/client/former-keepers.ts MAX_FORMER',
    ],
    [
      'Documents of other members that your apps do not open, and the members who keep yours',
      'groups/keepers/server/keeper-agent.ts KEEPER_STORE_LIMITS.maxBytes',
      'groups/keepers/client/group-keepers.ts MAX_MEMBERS',
    ],
  ],
  'One computer': [
    [
      'The wait before a [purge](storage.md#erased-content), purges in a row, and the pause between further ones',
      'store/purge/purger.ts PURGE_DELAY_MS',
      'store/purge/purger.ts PURGE_BURST',
      'store/purge/purger.ts PURGE_INTERVAL_MS',
    ],
    ['Characters of a line on standard input', 'tools/cli/text-input.ts MAX_LINE_CHARACTERS'],
    ['Characters that are read where the six words are asked for', 'tools/cli/commands/backup.ts MAX_TYPED'],
    [
      'A graph file of `hearsay sim`, its edges, and the characters of one line',
      'tools/cli/commands/sim.ts MAX_GRAPH_BYTES',
      'tools/sim/gossip/graphs.ts MAX_EDGES',
      'tools/sim/gossip/graphs.ts MAX_LINE_LENGTH',
    ],
    [
      'Characters and files of a message that you write in the page',
      'tools/web/command-schema.ts MAX_TEXT',
      'tools/web/command-schema.ts MAX_FILES',
    ],
    [
      'The latest messages of a group that the page shows, and the characters of each',
      'tools/web/group-observer.ts MAX_STORED',
      'tools/web/message-text.ts MAX_SHOWN',
    ],
    ['The latest files that `/save` knows', 'tools/cli/chat/received-files.ts MAX_FILES'],
    ['Files of one message that the page shows', 'tools/web/group-observer.ts MAX_FILES'],
    [
      'A turn of one peer, when many keep the node busy. Strangers share one.',
      'transport/links/read-scheduler.ts TURN_MS',
    ],
    ['Difference between the clocks of two nodes', 'transport/channel/certificate.ts CLOCK_TOLERANCE_MS'],
    ['Connections at one listening address', 'transport/ws/ws.ts DEFAULT_MAX_SOCKETS'],
    [
      'Programs that control the node at once, and one request',
      'node/control/server.ts MAX_CONNECTIONS',
      'node/control/socket-path.ts MAX_REQUEST_BYTES',
    ],
    [
      'Browsers that show its page, and what each may leave unread',
      'tools/web/server/serve.ts MAX_PAGES',
      'tools/web/server/serve.ts MAX_UNREAD_BYTES',
    ],
  ],
};

const PAGE = new URL('../docs/reference/limits.md', import.meta.url);
const textOf = (file) => readFileSync(new URL(`../src/${file}`, import.meta.url), 'utf8');

/** @returns the value of a constant, which may be made of others */
function valueOf(file, name) {
  const code = textOf(file).replace(/\/\*.*?\*\/|\/\/[^\n]*/gs, '');
  const [, value] = new RegExp(`^(?:export )?const ${name}(?:: [^=]+)? = ([^;]+);`, 'm').exec(code) ?? [];
  if (value === undefined) {
    const [, from] = new RegExp(`^import {[^}]*\\b${name}\\b[^}]*} from '([^']+)'`, 'm').exec(code) ?? [];
    if (from === undefined) throw new Error(`src/${file} has no ${name}. Correct scripts/limits.js.`);
    return valueOf(new URL(from, `file:///${file}`).pathname.slice(1), name);
  }
  const others = [...new Set(value.match(/\b[A-Z][A-Z\d_]+\b/g))].map((other) => [other, valueOf(file, other)]);
  return runInNewContext(`(${value})`, Object.fromEntries(others));
}

const BYTES = [
  [2 ** 30, 'GiB'],
  [2 ** 20, 'MiB'],
  [2 ** 10, 'KiB'],
  [1, 'bytes'],
];
const TIMES = [
  [172_800_000, 'days', 86_400_000],
  [3_600_000, 'h'],
  [60_000, 'min'],
  [1_000, 's'],
  [1, 'ms'],
];

/** @returns a value as people read it. The end of its name is the unit */
function shown(name, value) {
  if (/seconds$/i.test(name)) return shown('ms', value * 1_000);
  const units = /bytes/i.test(name) ? BYTES : /(^ms|Ms|_MS)$/.test(name) ? TIMES : undefined;
  const [from, unit, size = from] = units?.find(([least]) => value >= least) ?? [1, ''];
  if (/share$/i.test(name)) return `${value * 100} %`;
  return `${(value / size).toLocaleString('en-US')} ${unit}${/PerSecond$/.test(name) ? ' a second' : ''}`.trim();
}

/** @returns what the docstring of a field says to users */
function docOf(name) {
  const [, doc = ''] =
    new RegExp(`/\\*\\*((?:(?!\\*/).)*)\\*/\\n  (?:readonly )?${name}: `, 's').exec(textOf('base/limits.ts')) ?? [];
  return doc
    .replace(/\n\s*\*/g, '')
    .replace(/@defaultValue.*| \(our choice[^)]*\)/gs, '')
    .replace(/ +/g, ' ')
    .trim();
}

/** @returns the rows of all fields of a constant in src/base/limits.ts */
const fieldsOf = (constant) =>
  Object.entries(valueOf('base/limits.ts', constant)).map(([name, value]) => [
    `\`${name}\``,
    shown(name, value),
    docOf(name),
  ]);
/** @param place the file and the constant, perhaps with a field */
function shownAt(place) {
  const [, file, name, field] = /^(.*) (\w+)\.?(\w*)$/.exec(place);
  const value = valueOf(file, name);
  return field === '' ? shown(name, value) : shown(field, value[field]);
}
const rowsOf = (limits) => limits.map(([text, ...places]) => [text, places.map(shownAt).join('; ')]);
const tables = {
  'You can change these': fieldsOf('DEFAULT_LIMITS'),
  'These are fixed': fieldsOf('FIXED_LIMITS'),
  ...Object.fromEntries(Object.entries(ELSEWHERE).map(([heading, limits]) => [heading, rowsOf(limits)])),
};

const before = readFileSync(PAGE, 'utf8');
let page = before;
for (const [heading, rows] of Object.entries(tables)) {
  const [intro] = new RegExp(`^##+ ${heading}\\n[^|]*`, 'm').exec(page) ?? [];
  if (intro === undefined) throw new Error(`docs/reference/limits.md has no heading "${heading}".`);
  const at = page.indexOf(intro) + intro.length;
  const rest = page.slice(at).replace(/^(\|.*\n)+/, '');
  const lines = [['limit', 'value', ''].slice(0, rows[0].length), ...rows].map((row) => `| ${row.join(' | ')} |\n`);
  lines.splice(1, 0, `|${'---|'.repeat(rows[0].length)}\n`);
  page = `${page.slice(0, at)}${lines.join('')}${rest}`;
}
if (!process.argv.includes('--check')) writeFileSync(PAGE, page);
else if (page !== before) {
  console.error('The limits in `src` have changed. Write them down: npm run limits');
  process.exitCode = 1;
}
