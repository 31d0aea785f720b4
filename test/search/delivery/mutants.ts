/** Faults that hearsay once had, or that its design rules out. One bundle has them all, each behind a switch. */
import type { Change } from '../pool.ts';
import { CORE_MUTANTS } from './core-mutants.ts';
import { EDGE_MUTANTS } from './edge-mutants.ts';
import { OUTBOX_MUTANTS } from './outbox-mutants.ts';
import { POWER_MUTANTS } from './power-mutants.ts';
import { QUEUE_MUTANTS } from './queue-mutants.ts';

export interface Mutant {
  readonly fault: string;
  /** The search skips the seeds that lack one of these rows. See `hasRow`. */
  readonly rows?: readonly string[];
  /** In a file of `src`, an expression and what takes its place. */
  readonly changes: readonly (readonly [file: string, expression: string, changed: string])[];
}

const NOTHING = 'undefined';

export const MUTANTS: Readonly<Record<string, Mutant>> = {
  'sheds-for-others': {
    fault: 'A writer deletes its unread messages when other users have filled the relay.',
    changes: [
      ['extensions/outbox/writing/chain-trimmer.ts', 'chain.oldest(bytes, ITEM_BYTES)', 'chain.oldest(2 ** 17)'],
    ],
  },
  'phone-has-no-mutuals': {
    fault: 'A new device tells nobody until its friends have heard of it.',
    changes: [['extensions/devices/gesture-sync.ts', "this.#shared(pal)?.kind === 'hey'", 'false']],
  },
  'no-friend-addresses': {
    fault: "Friends who were made through the mailbox never learn each other's address.",
    changes: [['extensions/outbox/mailbox/friend-addresses.ts', 'relayAddress(url, reservation)', '[]']],
  },
  'label-takes-nothing-back': {
    fault: 'A friend who has lost a label keeps its items, or still finds them at the relay.',
    changes: [['extensions/items/core/item-core.ts', 'this.#narrowing.review(address, blockedTo)', NOTHING]],
  },
  'stem-outlives-item': {
    fault: "A withdrawn item's stem stays in its proxy's mailbox.",
    changes: [['extensions/items/item-run.ts', 'this.#bridge.dropEnded(bowl)', '[]']],
  },
  'stem-forgets-delivery': {
    fault: 'After a restart, an author receives the message that she has passed.',
    changes: [
      [
        'wrapper/core/mailbox-passing.ts',
        "{ type: 'SaveHeld', id, hops, successor, deadlineMs, delivered, body, walk }",
        "{ type: 'SaveHeld', id, hops, successor, deadlineMs, delivered: false, body, walk }",
      ],
    ],
  },
  'no-direct-copy': {
    fault: 'A direct reply goes only through the friend in the middle.',
    changes: [['extensions/items/core/own-replies.ts', 'all.slice(0, MAX_MAILBOXES)', '[]']],
  },
  'no-receipts': {
    fault: 'A mailed poke gets no receipt, and is listed again at each visit.',
    changes: [['extensions/outbox/mailbox/mail-ledger.ts', "this.#receipts(to, 'taken')", '[]']],
  },
  'withdrawal-gathered': {
    fault: 'An app that has long been open holds back a withdrawal with its other forwards.',
    changes: [
      [
        'extensions/outbox/writing/app-writer.ts',
        '!this.#mayAllWait()',
        '(this.app.cursor.forwards(MAX_GATHERED) === undefined)',
      ],
      [
        'extensions/items/core/peer-offers.ts',
        'entry.version !== FINAL && !this.#context.secrets.has(address)',
        '!this.#context.secrets.has(address)',
      ],
    ],
  },
  'lines-overtake': {
    fault: 'A short line overtakes a long one on one link.',
    changes: [['runtime/exchange/reorder-buffer.ts', '(first !== undefined && first !== wanted)', 'false']],
  },
  'closed-app-loses': {
    fault: "Another app's writes erase the unsent lines of a closed app.",
    changes: [['runtime/host/journal-truncation.ts', 'closed.length > 0', 'false']],
  },
  'backlog-overwritten': {
    fault: 'At a restart, the lines that a truncation has copied forward overwrite each other.',
    changes: [
      [
        'runtime/exchange/rumor-log.ts',
        'rumors.cover(assigned)',
        '(assigned > rumors.last && ((rumors.last = assigned - 1), rumors.next()), (rumors.lowest = Math.min(rumors.lowest, assigned)))',
      ],
      ['runtime/exchange/rumor-table.ts', 'this.cover(last)', '(this.last = last)'],
    ],
  },
  'loss-by-count': {
    fault: 'While the relay is away, new lines push out unsent ones in silence, and a restart forgets their count.',
    changes: [
      ['runtime/host/rumors/running-log.ts', 'last >= parts.log.maxRumors', 'false'],
      [
        'runtime/host/rumors/stored-log.ts',
        'saved !== undefined',
        'saved !== undefined && this.#exchange.last <= this.#exchange.parts.log.maxRumors',
      ],
      [
        'runtime/exchange/own-fates.ts',
        "this.#count(number, this.#wasSent(number) ? 'unacknowledged' : 'evicted')",
        'undefined',
      ],
    ],
  },
  'device-lacks-replies': {
    fault: 'A new device lacks the replies that did not fit into its queue at once.',
    changes: [
      ['extensions/items/core/device-sync.ts', 'pagedTo === undefined || !peers.isOwn(peer)', 'true'],
      // Friends would bring most of them again.
      ['extensions/items/core/item-core.ts', 'this.#routes.repeatFor(device)', NOTHING],
    ],
  },
  'reply-waits-for-lost-phone': {
    fault: 'A reply that waited for a lost phone never reaches the restored one.',
    changes: [['extensions/items/core/item-core.ts', 'this.#routes.repeatFor(device)', NOTHING]],
  },
  'restore-revives': {
    fault: 'A restored phone offers an item that was withdrawn after its backup.',
    changes: [
      ['extensions/items/core/item-core.ts', 'this.offers.handBack(device)', NOTHING],
      [
        'extensions/items/core/backup-feed.ts',
        'this.#withVersion(shared, address)',
        '(this.#context.bodies.has(address) ? this.#withVersion(shared, address) : undefined)',
      ],
    ],
  },
  'restore-orphans': {
    fault: 'A restored phone cannot withdraw an item that is newer than its backup.',
    changes: [
      ['extensions/items/core/backup-feed.ts', 'shared === undefined', "(shared === undefined || type === 'secret')"],
      [
        'extensions/items/core/recovery.ts',
        "this.#context.report({ name: 'unrecovered', value: 'no-key', reason: GAPS['no-key'], detail: [{ mark, key }] })",
        NOTHING,
      ],
    ],
  },
  'restored-asker': {
    fault: 'A restored phone silently drops the answer to a question that is newer than its backup.',
    changes: [
      ['extensions/items/core/backup-feed.ts', '{ data: { ...shared, ...copy } }', NOTHING],
      [
        'extensions/items/core/conversations.ts',
        "this.#context.report(missedEvent('reply-key', { count: 1 }))",
        NOTHING,
      ],
    ],
  },
  'passed-item-stranded': {
    fault: 'A restored item that had waited for a proxy reaches nobody.',
    changes: [['extensions/devices/backup/app-state.ts', 'ownStemIn(value, our)', NOTHING]],
  },
  'two-restores': {
    fault: 'Two friends who have both restored a backup lose each other, and neither is told.',
    changes: [
      ['node/status/friend-coverage.ts', 'gestures?.unheard', '[]'],
      ['extensions/outbox/backups/backup-writer.ts', 'this.#port.backups?.deviceLists()', '[]'],
    ],
  },
  'wrong-year-erases': {
    fault: 'One start with the wrong year deletes all items.',
    changes: [['extensions/items/item-run.ts', 'isConfirmed(clock)', 'true']],
  },
  'retired-mark': {
    fault: 'After an update has dropped a keyed mark, taking a label from a friend throws.',
    changes: [
      [
        'extensions/items/core/narrowing.ts',
        'gossip.reissue({ mark, by }, encodeVersion(version))',
        'gossip.encode(mark, encodeVersion(version))',
      ],
    ],
  },
  'close-sheds-silently': {
    fault: 'Nobody is told of the replies that an outbox sheds while its node closes.',
    changes: [['extensions/outbox/outbox.ts', 'this.#trims.repeat()', NOTHING]],
  },
  'cut-read-starts-over': {
    fault: 'A reader downloads a chain from its start for each page, so cut visits never reach its end.',
    changes: [
      [
        'extensions/outbox/reading/chain-reader.ts',
        'session.read(storeId, chain, after)',
        `(async () => {
          for (let at = 0; at < after; ) at = (await session.read(storeId, chain, at))?.last ?? after;
          return session.read(storeId, chain, after);
        })()`,
      ],
    ],
  },
  'syncs-for-absent-relay': {
    fault: 'The status says `isSyncing` for as long as one of two relays is down.',
    changes: [
      [
        'extensions/outbox/apps/app-view.ts',
        'this.#isBusy(isAway)',
        '(this.#isBusy(isAway) || links.sessions.length < links.all.length)',
      ],
    ],
  },
  'full-relay-unnamed': {
    fault: 'A message waits at a full relay, and the status does not say why.',
    changes: [['extensions/outbox/apps/app-view.ts', '{ isKeeperFull: true }', '{}']],
  },
  'at-any-keeper': {
    fault: '`explain` says `at-keeper` of a friend who reads at another relay.',
    changes: [
      ['extensions/outbox/apps/app-view.ts', '!records.contacts.isReader(pal)', 'false'],
      ['extensions/outbox/apps/app-view.ts', 'theirs.some(has)', 'true'],
    ],
  },
  'peek-tells-no-stream': {
    fault: '`items$` lacks the items that return when the clock is set back.',
    changes: [
      ['extensions/items/item-run.ts', 'hostOf(bowl).pokeSelf({ mark: GOSSIP_ITEMS_MARK, data: ADVANCED })', NOTHING],
    ],
  },
  'restored-reply-waits': {
    fault: 'A reply that a restored phone cannot send again stays unconfirmed.',
    changes: [['extensions/items/core/recovery.ts', "{ state: 'failed', reason: 'no-route' }", '{}']],
  },
  'block-misses-device': {
    fault: "On a newly linked device, a block covers only one of a friend's devices.",
    changes: [['extensions/devices/me-handle.ts', 'this.#myDevices?.notedDevicesOf(peer).filter(isUnknown)', NOTHING]],
  },
  'unread-goes-silently': {
    fault: 'Nobody counts the messages that were dropped while they waited for a listener.',
    changes: [['wrapper/inbox/inbox.ts', 'this.#noteDrops(mark, dropped.length)', NOTHING]],
  },
  'topic-misses-silently': {
    fault: 'A topic drops unread messages without `Missed`.',
    changes: [['node/topics/subscription-fan-out.ts', 'this.#missed(count)', NOTHING]],
  },
  'newcomer-gets-less': {
    fault: 'A newcomer to a topic gets fewer recent messages than the limit.',
    changes: [['runtime/exchange/rumor-sender.ts', 'count += 1', '(count += 2)']],
  },
  'echo-is-published': {
    fault: "A port's late echo is taken for the app's own event.",
    changes: [
      ['wrapper/events/echo-guard.ts', 'one.isOpen || (event.id !== undefined && event.id === one.event.id)', 'false'],
    ],
  },
  'link-ignores-readers': {
    fault: 'A link brings a line for one friend to every subscriber.',
    changes: [
      [
        'runtime/exchange/rumor-sender.ts',
        'peerReach < this.#peers.reachFor(to.id, slot)',
        'peerReach < rumors.widestReach(slot)',
      ],
      ['runtime/exchange/rumor-sender.ts', 'this.#reachFor(to, number, slot) === 0', 'false'],
      ['runtime/exchange/rumor-sender.ts', 'this.#peers.isReader(to.id, slot)', 'true'],
    ],
  },
  'envelope-ignores-readers': {
    fault: 'An envelope brings a line for one friend to all who read the outbox.',
    changes: [['extensions/outbox/core/outbox-cursor.ts', 'peers.reachFor(id, slot)', 'log.rumors.widestReach(slot)']],
  },
  'answer-ignores-readers': {
    fault: 'A message that `onWatch` returns goes to every subscriber, whatever its audience.',
    changes: [['wrapper/effects/route-effects.ts', '!isAnswerFor(subscriber, effect, marks, bowl)', 'false']],
  },
  'restart-forgets-readers': {
    fault: 'After a restart, a line for one friend goes to nobody.',
    changes: [['runtime/exchange/journal-replay.ts', 'rumors.address(numbers, readers, reach)', NOTHING]],
  },
  'envelopes-by-audience': {
    fault: 'The outbox packs lines by their audience, so a reader gets them out of order.',
    changes: [['extensions/outbox/writing/app-writer.ts', 'draftsOf(addressed, isOrdered)', 'draftsOf(addressed)']],
  },
  'loop-ends-silently': {
    fault: 'An event that looks like a loop stays local, and nobody is told.',
    changes: [['wrapper/events/attached-target.ts', "verdict !== 'loop'", 'true']],
  },
  ...EDGE_MUTANTS,
  ...CORE_MUTANTS,
  ...QUEUE_MUTANTS,
  ...OUTBOX_MUTANTS,
  ...POWER_MUTANTS,
};

export function mutantChanges(): readonly Change[] {
  return Object.entries(MUTANTS).flatMap(([name, { changes }]) =>
    changes.map(([file, code, changed]) => ({
      file: `src/${file}`,
      code,
      changed: `(PROBES.mutants.includes('${name}') ? ${changed} : ${code})`,
    })),
  );
}
