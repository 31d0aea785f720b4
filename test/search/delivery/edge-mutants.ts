/** Faults at the edges of a friendship, a device's life and an app's version. */
import type { Mutant } from './mutants.ts';

const NOTHING = 'undefined';
const RESTORE = ['backedUp', 'restore'];

export const EDGE_MUTANTS: Readonly<Record<string, Mutant>> = {
  'restore-unblocks': {
    fault: 'A restore ends a block that is newer than its backup.',
    rows: [...RESTORE, 'block', '!noOutbox'],
    changes: [['extensions/devices/trust-settings-sync.ts', 'blocksIn(registers)', '{}']],
  },
  'restore-befriends': {
    fault: 'A restore brings back a friend or a label that the user has since removed.',
    rows: [...RESTORE, 'label', '!noOutbox'],
    changes: [['extensions/devices/backup/later-trust.ts', 'await this.#narrowFriends(origin, theirs)', '[]']],
  },
  'old-trust-untold': {
    fault: 'Nobody tells a restored app of the trust that it lacks.',
    rows: [...RESTORE, 'label'],
    changes: [
      ['extensions/devices/me-handle.ts', '[this.#linking?.trust, this.#laterTrust]', '[this.#linking?.trust]'],
    ],
  },
  'recovered-reply-dropped': {
    fault: 'A restored phone sends a recovered reply without keeping it, so a second restore loses it.',
    rows: [...RESTORE, 'reply', '!noOutbox'],
    changes: [['extensions/items/core/recovery.ts', 'this.#adopt(sealed)', 'this.#resend(sealed)']],
  },
  'itemless-app-drops-pokes': {
    fault: "An app without items discards the withdrawals and replies in its friends' outboxes.",
    rows: ['earlier=no-items', 'apart'],
    changes: [
      ['extensions/outbox/reading/outbox-reader.ts', 'itemPokesAsRumors(entries, name, MAX_HOPS - 1)', '[]'],
      // The update would read them again.
      ['extensions/outbox/outbox.ts', "this.#records.rewind(contextOf('pokes', topic))", NOTHING],
    ],
  },
  'signed-item-refused': {
    fault: 'An app whose mark is not signed yet refuses the signed items of updated friends.',
    rows: ['earlier=unsigned'],
    changes: [['extensions/items/item-codec.ts', 'this.#signed.has(rumor.mark)', 'false']],
  },
  'unsigned-hidden-silently': {
    fault: 'An update that adds `signed` hides the earlier items without an event.',
    rows: ['earlier=unsigned', 'post'],
    changes: [['extensions/items/item-notices.ts', 'this.#codec.lacksSignature(current)', 'false']],
  },
  'accept-holds-silently': {
    fault: 'Nobody is told that `accept` has held up a message of a mark that the app did not know.',
    rows: ['operators', 'outdated', 'extra'],
    changes: [['wrapper/saved/quarantine-release.ts', 'mayHoldUp && entry.hops > 0', 'false']],
  },
  'removed-phone-unaware': {
    fault: 'A removed phone says that its message has left.',
    rows: [...RESTORE, 'lostReturns'],
    changes: [['extensions/devices/me-handle.ts', '!this.isRemoved(this.#port.our)', 'true']],
  },
  'deletes-without-lag': {
    fault: 'A clock that is hours ahead, and still passes a handshake, deletes items for good.',
    rows: ['itemHours', 'clockDays=0.8'],
    changes: [
      ['base/confirmed-time.ts', 'nowMs - DELETION_LAG_MS', 'nowMs'],
      ['base/confirmed-clock.ts', 'clock.doubtMs + DELETION_LAG_MS', 'clock.doubtMs'],
    ],
  },
  'unanswered-is-excluded': {
    fault: 'A friend who has yet to answer has no backlog, so a line after `meet` is lost.',
    rows: ['saysAtOnce', 'addsById', 'invite', 'noOutbox'],
    changes: [
      [
        'node/root/friend-standings.ts',
        "!inviters.includes(peer) && this.#hasLeft(peer) ? 'left' : 'owed'",
        "'excluded'",
      ],
    ],
  },
  'new-phone-inherits-nothing': {
    fault: "A line that is written before its node has heard of a friend's new phone does not reach that phone.",
    rows: [...RESTORE, 'say'],
    changes: [['runtime/host/rumors/backlog-review.ts', 'backlogs.inherit(pal, this.#siblingsOf(id))', NOTHING]],
  },
  'skip-takes-later-lines': {
    fault: 'The skip after an unblock also takes the lines that are newer than the unblock.',
    rows: ['block', 'say', 'noOutbox'],
    changes: [
      [
        'runtime/host/rumors/agent-rumors.ts',
        'this.#exchange.parts.log.rumors.lastUntil(unblockedMs)',
        'this.#exchange.last',
      ],
    ],
  },
};
