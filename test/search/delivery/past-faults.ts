/** Histories that have once failed. */
import type { History, Step } from './history.ts';

/** Ann publishes a note for her family while Bob is not in it. */
const NOTE_FOR_LABEL: readonly Step[] = [
  { do: 'label', by: 'Ann' },
  { do: 'tell', by: 'Ann' },
  { do: 'note', by: 'Ann' },
  { do: 'tell', by: 'Ann' },
];

export const PAST_FAULTS: Readonly<Record<string, History>> = {
  'an author is told if her line is too large for her only proxy': {
    seed: 3003727,
    settings: { core: true, noOutbox: true, pass: 'coin', passOfBob: 'stem', maxPayloadBytes: 24576 },
    steps: [
      { do: 'block', by: 'Bob' },
      { do: 'say', by: 'Bob', bytes: 25000 },
    ],
  },
  'a line stays in the log if `incoming` completes while the app closes': {
    seed: 25,
    settings: { core: true, incomingOfBob: 'ends', handlerOfBob: 'slow' },
    steps: [{ do: 'closeAtLine', by: 'Bob' }],
  },
  'own lines that the journal has dropped are stranded, although a friend acknowledges their empty records': {
    seed: 15500591,
    settings: {
      core: true,
      noOutbox: true,
      eventsPerTurn: 2,
      unsigned: true,
      addressed: 'lines',
      maxPayloadWindowBytes: 131072,
    },
    steps: [
      { do: 'say', by: 'Ann', count: 4, bytes: 9000 },
      { do: 'visit', by: 'Cat', killed: true },
      { do: 'say', by: 'Ann' },
      { do: 'visit', by: 'Bob', killed: true },
      { do: 'say', by: 'Cat', killed: true, burst: 12, count: 14, bytes: 7000 },
    ],
  },
  'the outbox brings a friend who is added again the recent lines of an open app ahead of the new ones': {
    seed: 15600069,
    settings: { core: true },
    steps: [
      { do: 'say', by: 'Bob' },
      { do: 'tell', by: 'Cat', whos: 'anybody' },
      { do: 'part', by: 'Cat', burst: 12 },
      { do: 'part', by: 'Cat', burst: 12 },
    ],
  },
  'a line that is quarantined only after a kill is reported as not forwarded': {
    seed: 1,
    settings: {
      core: true,
      noOutbox: true,
      versionOfBob: 'without',
      acceptOfBob: 'all',
      handlerOfBob: 'slow',
      fault: 'killedAfter',
      faultAt: 'Bob',
      faultWrite: 4,
    },
    steps: [
      { do: 'say', by: 'Ann', hasty: true, stays: true, briefMs: 300 },
      { do: 'say', by: 'Ann', hasty: true, stays: true, extra: true, atOnce: 2, briefMs: 300 },
      // The kill interrupts this update, so the next start has the old version.
      { do: 'update', by: 'Bob', version: 'whole' },
      { do: 'visit', by: 'Bob' },
      { do: 'update', by: 'Bob', version: 'whole' },
    ],
  },
  'under `durable: false`, an author still offers her line after a copy without hops has come back': {
    seed: 10488,
    settings: {
      core: true,
      noOutbox: true,
      graph: 'triangle',
      byContent: true,
      formOfAnn: 'offering',
      formOfBob: 'offering',
      durableOfBob: false,
    },
    steps: [
      { do: 'block', by: 'Cat', whom: 'Ann' },
      { do: 'say', by: 'Bob' },
      { do: 'visit', by: 'Bob' },
    ],
  },
  'an author does not get her own line that a version without its mark has heard from a proxy': {
    seed: 1,
    settings: { pass: 'stem' },
    steps: [
      { do: 'say', by: 'Ann', extra: true },
      { do: 'update', by: 'Ann' },
      { do: 'visit', by: 'Bob' },
      { do: 'visit', by: 'Ann' },
    ],
  },
  'a failed write of the friend list ends no backlog of a friend who stays': {
    seed: 30192,
    settings: { core: true, noOutbox: true, graph: 'triangle' },
    steps: [{ do: 'part', by: 'Ann', cutAfterBytes: 3000, burst: 40, failWrite: 5 }],
  },
  'a proxy delivers a passed line once, though its slow handler is busy with the published copy': {
    seed: 30868,
    settings: {
      core: true,
      noOutbox: true,
      graph: 'square',
      open: true,
      oneWay: 'Bob drops Cat',
      pass: 'coin',
      formOfCat: 'handlers',
      handlerOfBob: 'slow',
      handlerOfCat: 'slow',
      writeMsOfBob: 30,
      passOfAnn: 'stem',
    },
    steps: [
      { do: 'say', by: 'Ann', count: 6 },
      { do: 'say', by: 'Bob', offline: true, stays: true },
      { do: 'say', by: 'Ann', offline: true },
    ],
  },
  'a proxy delivers a passed line once, though its embargo ends while the published copy waits for the disk': {
    seed: 30819,
    settings: { core: true, noOutbox: true, pass: 'coin', handlerOfCat: 'slow' },
    steps: [
      { do: 'say', by: 'Cat', burst: 40 },
      { do: 'visit', by: 'Cat', stays: true },
      { do: 'say', by: 'Bob', count: 6, briefMs: 2500 },
      { do: 'update', by: 'Cat' },
      { do: 'say', by: 'Bob', stays: true },
      { do: 'say', by: 'Cat', fullDisk: true },
    ],
  },
  'an absent friend who gains a label gets its items': {
    seed: 1,
    settings: { apart: true },
    steps: [...NOTE_FOR_LABEL, { do: 'label', by: 'Ann' }],
  },
  "an envelope with more replies than fit the app's queue is read to its end": {
    seed: 1,
    settings: { furnished: true, apart: true, maxQueuedEvents: 16 },
    steps: [{ do: 'reply', by: 'Bob', whom: 'Ann', count: 20, offline: true }],
  },
  'an absent friend who gains a label gets its items after a crash': {
    seed: 1,
    settings: { apart: true },
    steps: [...NOTE_FOR_LABEL, { do: 'label', by: 'Ann', briefMs: 0, killed: true }],
  },
  'an absent friend who gains a label gets an edit of its items': {
    seed: 1,
    settings: { apart: true },
    steps: [
      ...NOTE_FOR_LABEL,
      { do: 'label', by: 'Ann', briefMs: 0, stays: true },
      { do: 'note', by: 'Ann', hasty: true },
    ],
  },
  'a withdrawal on a second device reaches a friend whom `tell` has barred since': {
    seed: 1,
    settings: { twoDevices: true, apart: true },
    steps: [
      { do: 'label', by: 'Ann' },
      { do: 'note', by: 'Ann' },
      { do: 'visit', by: 'Bob' },
      { do: 'tell', by: 'Ann', device: 1 },
      { do: 'withdraw', by: 'Ann', device: 1 },
      { do: 'lose', by: 'Ann' },
    ],
  },
  'a second device gets an answer that it reads ahead of the keys': {
    seed: 1,
    settings: { twoDevices: true, apart: true },
    steps: [
      { do: 'note', by: 'Bob', stays: true },
      { do: 'reply', by: 'Ann' },
      { do: 'reply', by: 'Bob' },
      { do: 'lose', by: 'Ann' },
    ],
  },
  'an inviter gets the items that its guest had before the two were mutuals': {
    seed: 1,
    settings: { neverMet: true, apart: true },
    steps: [
      { do: 'post', by: 'Cat', to: 'friends' },
      { do: 'invite', by: 'Ann' },
    ],
  },
  'a friend learns of a removal from a new device that she has not heard of': {
    seed: 1,
    settings: { apart: true },
    steps: [
      { do: 'link', by: 'Ann' },
      { do: 'lose', by: 'Ann' },
      { do: 'say', by: 'Ann' },
    ],
  },
  'an inviter keeps no item that its guest has replaced before the two were mutuals': {
    seed: 1,
    settings: { neverMet: true, apart: true },
    steps: [
      { do: 'invite', by: 'Ann' },
      { do: 'note', by: 'Cat', bytes: 2_000 },
      { do: 'visit', by: 'Ann', hasty: true, briefMs: 0, stays: true },
      { do: 'tell', by: 'Cat', hasty: true, briefMs: 0, stays: true },
      { do: 'note', by: 'Cat', bytes: 2_000, hasty: true },
    ],
  },
  'a reply arrives although an edit has turned its way back around': {
    seed: 1,
    settings: { graph: 'square', hops: 3, unsigned: true, apart: true },
    steps: [
      { do: 'note', by: 'Ann' },
      { do: 'visit', by: 'Bob' },
      { do: 'visit', by: 'Cat', stays: true },
      { do: 'note', by: 'Ann', stays: true },
      { do: 'reply', by: 'Cat', stays: true },
      { do: 'visit', by: 'Dan' },
    ],
  },
  'a visit that ends during an upload loses and repeats nothing': {
    seed: 1,
    settings: { apart: true, rests: true },
    steps: [
      { do: 'say', by: 'Ann', count: 14, bytes: 7_000, cutAfterBytes: 20_000, killed: true },
      { do: 'visit', by: 'Ann', hasty: true, cutAfterBytes: 40_000, killed: true },
    ],
  },
  'a removed label takes back a post that another own device has uploaded': {
    seed: 1,
    settings: { twoDevices: true, apart: true },
    steps: [
      { do: 'post', by: 'Ann', to: 'family' },
      { do: 'visit', by: 'Ann', device: 1 },
      { do: 'label', by: 'Ann' },
      { do: 'visit', by: 'Ann', device: 1 },
    ],
  },
  'an unsigned post that a friend brings to a second device stays within its audience': {
    seed: 1,
    settings: { twoDevices: true, unsigned: true, graph: 'triangle', hops: 3, noOutbox: true },
    steps: [
      { do: 'visit', by: 'Bob', stays: true },
      { do: 'post', by: 'Ann', to: 'family' },
      { do: 'visit', by: 'Cat', stays: true },
      { do: 'visit', by: 'Ann', device: 1 },
    ],
  },
  'an edit takes back an unread version that a friend had uploaded before its author did': {
    seed: 1,
    settings: { graph: 'square', hops: 3 },
    steps: [
      { do: 'visit', by: 'Ann', stays: true },
      { do: 'note', by: 'Bob', hasty: true, stays: true },
      { do: 'visit', by: 'Ann' },
      { do: 'note', by: 'Bob' },
      { do: 'visit', by: 'Cat' },
    ],
  },
  'a post survives that one device narrows, and another widens before the first address is withdrawn there': {
    seed: 1,
    settings: { twoDevices: true, apart: true },
    steps: [
      { do: 'post', by: 'Ann' },
      { do: 'meet', by: 'Ann' },
      { do: 'visit', by: 'Bob' },
      { do: 'post', by: 'Ann', to: 'friends', stays: true },
      { do: 'post', by: 'Ann', device: 1 },
    ],
  },
  'an invite whose acceptance the relay has lost completes after its expiry': {
    seed: 1,
    settings: { neverMet: true, apart: true },
    steps: [
      { do: 'invite', by: 'Ann' },
      { do: 'post', by: 'Ann', to: 'friends' },
      { do: 'relayWiped', by: 'Ann' },
      { do: 'wait', by: 'Ann', days: 32 },
    ],
  },
  'a device goes on reading outboxes after a publication has met a full disk': {
    seed: 4224,
    settings: { twoDevices: true, furnished: true, apart: true },
    steps: [
      { do: 'label', by: 'Ann', stays: true },
      { do: 'say', by: 'Ann', fullDisk: true, stays: true },
      { do: 'update', by: 'Ann' },
      { do: 'post', by: 'Ann', device: 1, to: 'friends' },
    ],
  },
  'an edit at a full relay holds up no later line': {
    seed: 343,
    settings: { apart: true },
    steps: [
      { do: 'relayFull', by: 'Ann' },
      { do: 'post', by: 'Ann' },
      { do: 'post', by: 'Ann' },
      { do: 'say', by: 'Ann' },
    ],
  },
  'a withdrawal reaches the restored phone of a friend whom `tell` has barred': {
    seed: 20,
    settings: { furnished: true, backedUp: true },
    steps: [
      { do: 'tell', by: 'Bob' },
      { do: 'restore', by: 'Ann' },
    ],
  },
  'a node that closes on a full disk does not spin': {
    seed: 1,
    settings: { furnished: true },
    steps: [
      { do: 'withdraw', by: 'Ann', briefMs: 0, stays: true },
      { do: 'visit', by: 'Ann', hasty: true, fullDisk: true },
    ],
  },
  "a reply that only a lost phone's outbox had leaves again from its backup": {
    seed: 353,
    settings: { furnished: true },
    steps: [
      { do: 'reply', by: 'Ann' },
      { do: 'restore', by: 'Ann' },
      { do: 'restore', by: 'Ann' },
    ],
  },
  'an item that was in its embargo at the backup leaves from the restored phone': {
    seed: 20280,
    settings: { noOutbox: true, pass: 'coin' },
    steps: [
      { do: 'note', by: 'Ann' },
      { do: 'restore', by: 'Ann' },
      { do: 'restore', by: 'Ann' },
    ],
  },
  "a device whose app lacks a mark keeps its user's private post from the friends": {
    seed: 1,
    settings: { outdated: true },
    steps: [
      { do: 'link', by: 'Bob' },
      { do: 'post', by: 'Bob', device: 1, to: 'family', extra: true },
      { do: 'visit', by: 'Bob' },
    ],
  },
  "a device whose app lacks a mark keeps its user's unsigned private post from the friends": {
    seed: 1,
    settings: { outdated: true, unsigned: true },
    steps: [
      { do: 'link', by: 'Bob' },
      { do: 'post', by: 'Bob', device: 1, to: 'family', extra: true },
      { do: 'visit', by: 'Bob' },
    ],
  },
  "a reply finds its way back through a proxy whose app lacks the item's mark": {
    seed: 21870,
    settings: { pass: 'stem', outdated: true, furnished: true, maxHeld: 4 },
    steps: [{ do: 'reply', by: 'Cat', which: 3 }],
  },
  'a start with a clock that is a year behind keeps an item that waits for a proxy': {
    seed: 30326,
    settings: { pass: 'stem-now' },
    steps: [
      { do: 'post', by: 'Ann' },
      { do: 'hear', by: 'Ann', clockDays: -365 },
    ],
  },
  "a new device's line outlasts the removal of the device that had told it of the friends": {
    seed: 50441,
    settings: { backedUp: true },
    steps: [
      { do: 'link', by: 'Ann' },
      { do: 'restore', by: 'Ann' },
      { do: 'say', by: 'Ann', hasty: true },
    ],
  },
  "a restored phone gives the user's other device the replies that the lost one had sent it": {
    seed: 1,
    settings: { twoDevices: true, furnished: true, apart: true },
    steps: [
      { do: 'reply', by: 'Bob', whom: 'Ann' },
      { do: 'reply', by: 'Ann', whom: 'Bob' },
      { do: 'backUp', by: 'Ann' },
      { do: 'restore', by: 'Ann' },
      { do: 'backUp', by: 'Bob' },
      { do: 'visit', by: 'Ann', device: 1 },
      { do: 'restore', by: 'Bob' },
    ],
  },
  'after a crash, `lagged` also counts the events that had found no room to wait for a listener': {
    seed: 1,
    settings: { targets: true, maxUnread: 2 },
    steps: [
      { do: 'say', by: 'Bob', count: 6 },
      { do: 'visit', by: 'Cat', hasty: true, briefMs: 2000, killed: true },
    ],
  },
  "an item that names a friend by a later device outlasts that device's removal": {
    seed: 1,
    settings: { backedUp: true, byPerson: true },
    steps: [
      { do: 'restore', by: 'Bob' },
      { do: 'post', by: 'Cat', to: 'friends' },
      { do: 'backUp', by: 'Bob' },
      { do: 'restore', by: 'Bob' },
    ],
  },
  'a restored phone forwards the withdrawal of an item that only the lost one had forwarded': {
    seed: 50820,
    settings: {},
    steps: [
      { do: 'restore', by: 'Bob' },
      { do: 'post', by: 'Ann' },
      { do: 'meet', by: 'Ann' },
      { do: 'wait', by: 'Ann' },
      { do: 'restore', by: 'Bob' },
      { do: 'withdraw', by: 'Ann' },
    ],
  },
  'a linked device names the friends who cannot read its long device list': {
    seed: 1,
    settings: { furnished: true, backedUp: true, MAX_STATEMENTS: 3 },
    steps: [
      { do: 'restore', by: 'Ann' },
      { do: 'link', by: 'Ann' },
    ],
  },
  'a restored forwarder sends on the replies that waited in the lost outbox': {
    seed: 52843,
    settings: { furnished: true },
    steps: [
      { do: 'reply', by: 'Ann' },
      { do: 'reply', by: 'Bob' },
      { do: 'restore', by: 'Bob' },
      { do: 'restore', by: 'Bob' },
    ],
  },
  'a restored phone names the own replies that it cannot send again': {
    seed: 52633,
    settings: { furnished: true, backedUp: true, MAX_ROUTE_BYTES: 12288 },
    steps: [
      { do: 'reply', by: 'Ann', count: 5, bytes: 7000 },
      { do: 'restore', by: 'Ann' },
    ],
  },
  "a device that forgets a friend's new one among strangers says so": {
    seed: 52751,
    settings: { MAX_STRANGERS: 1 },
    steps: [
      { do: 'link', by: 'Ann' },
      { do: 'backUp', by: 'Cat' },
      { do: 'restore', by: 'Cat' },
      { do: 'say', by: 'Bob' },
      { do: 'post', by: 'Ann', device: 1 },
    ],
  },
  'a clock that was hours ahead is reported if expired items have found no room': {
    seed: 1270652,
    settings: { furnished: true, itemHours: 18, MAX_SWEPT: 1 },
    steps: [{ do: 'visit', by: 'Cat', clockDays: 0.8 }],
  },
  "after its first update with items, an app offers the quarantined ones to a friend's new device": {
    seed: 2002381,
    settings: { furnished: true, apart: true, earlier: 'no-items' },
    steps: [
      { do: 'link', by: 'Ann' },
      { do: 'meet', by: 'Ann' },
    ],
  },
  'a friend who is added again returns with all devices': {
    seed: 2002969,
    settings: { neverMet: true, twoDevices: true, furnished: true, apart: true },
    steps: [
      { do: 'part', by: 'Bob' },
      { do: 'part', by: 'Bob', whom: 'Ann' },
    ],
  },
  'a call that has left the log while it waited for room reaches a reader who had asked for it': {
    seed: 1270357,
    settings: { graph: 'triangle', apart: true, maxPayloadWindowBytes: 65536, quotaBytes: 65536 },
    steps: [
      { do: 'addToList', by: 'Ann', count: 4, bytes: 7000 },
      { do: 'addToList', by: 'Cat' },
      { do: 'say', by: 'Ann', count: 70, bytes: 900 },
    ],
  },
  "a failed write does not turn the drop of a friend's lost phone into the end of the friendship": {
    seed: 55,
    settings: { noOutbox: true, twoDevices: true },
    steps: [
      { do: 'restore', by: 'Bob' },
      { do: 'restore', by: 'Bob' },
      { do: 'say', by: 'Bob', stays: true },
      { do: 'visit', by: 'Ann' },
      { do: 'closeApp', by: 'Ann', device: 1, failWrite: 2 },
    ],
  },
  "two restored devices that have missed each other meet through a friend's outbox": {
    seed: 2,
    settings: { twoDevices: true, backedUp: true, apart: true },
    steps: [
      { do: 'post', by: 'Ann', device: 1, to: 'family' },
      { do: 'relayFull', by: 'Ann' },
      { do: 'restore', by: 'Ann' },
      { do: 'restore', by: 'Ann' },
    ],
  },
  "under `pass`, an item that follows the withdrawal of its key is not ended by the user's other device": {
    seed: 20_341,
    settings: { twoDevices: true, pass: 'stem', furnished: true },
    steps: [
      { do: 'say', by: 'Ann' },
      { do: 'say', by: 'Ann' },
      { do: 'withdraw', by: 'Ann' },
      { do: 'withdraw', by: 'Ann' },
      { do: 'post', by: 'Ann' },
    ],
  },
  'a failed sync ends while a failed write waits for its retry': {
    seed: 15_500_612,
    settings: { core: true, noOutbox: true, eventsPerTurn: 2 },
    steps: [{ do: 'quit', by: 'Bob', atOnce: 40, turnMs: 2_500, othersFailWrite: 2 }],
  },
};
