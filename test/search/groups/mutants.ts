/** Faults that hearsay once had, or that its design rules out, each as the changes that cause it. */
import type { Change } from '../pool.ts';

export interface Mutant {
  readonly fault: string;
  readonly changes: readonly Change[];
  /** The checker that has to find it. */
  readonly checker: string;
  /** Checkers that would end the history before that. */
  readonly ignored?: readonly string[];
  /** A seed whose history finds it. Any change of the sources or the steps may need another. */
  readonly seed: number;
}

const change = (file: string, code: string, changed: string = ''): Change => ({ file: `src/${file}`, code, changed });

const NO_NOTE_OF_LEAVE = change(
  'extensions/devices/device-group-reconciler.ts',
  'if (group === undefined || !this.inside.includes(this.#port.our)) return;',
  'if (group === undefined || this.inside.length <= 1) return;',
);
const REMOVES_ONLY_WHAT_SHOWS = [
  change(
    'extensions/groups/api/leave/remove-and-leave-operations.ts',
    '(isPerson ? this.#withTheirLinks(this.#withAliases(shown)) : shown)',
    'shown',
  ),
  change(
    'extensions/groups/membership/base-roster.ts',
    'return open.filter(isOrphan).map(({ device }) => device);',
    'return [];',
  ),
];
const CACHES_HANDLES = change(
  'extensions/devices/group-list-sync.ts',
  'const handle = await this.#port.running.openForFriends(name);\n    this.#wereOpen',
  'const handle = await ((this.cached ??= {})[id] ??= this.#port.running.openForFriends(name));\n    this.#wereOpen',
);
const NO_ROTATION = [
  change(
    'extensions/groups/membership/v3/v3-membership-log.ts',
    'if (this.isIn(this.our)) yield* this.rotateKey(newSecret);',
  ),
  change('extensions/groups/membership/base-membership-log.ts', 'return this.roster.access.isStale;', 'return false;'),
];
const NO_ERASURE = change(
  'extensions/groups/messages/erasure/eraser.ts',
  'if (takeBack !== undefined) this.#erase(entry, takeBack);',
);

export const MUTANTS: Readonly<Record<string, Mutant>> = {
  'nobody-holds': {
    fault: 'A removal revokes the app entries that only other members had accepted',
    changes: [
      change(
        'extensions/groups/membership/membership-writer.ts',
        'if (this.#knowsMembers) this.#holdEntries(before, suspended);',
      ),
    ],
    checker: 'accepted-stays',
    seed: 600_100_001,
  },
  'link-outlives-revocation': {
    fault: '`uninvite` leaves a personal link open',
    changes: [
      change(
        'extensions/groups/api/membership-calls.ts',
        'this.#departures.remove(keys, false, true, false)',
        'undefined',
      ),
    ],
    checker: 'ended-links-open-nothing',
    ignored: ['calls-take-effect', 'removed-stay-out', 'new-key'],
    seed: 400_000_010,
  },
  'link-without-history': {
    fault: 'The store of a new key gets only what the earlier one lacks, although the group has a personal link',
    changes: [
      change('extensions/groups/keepers/client/remote-store-state.ts', 'else if (needsWhole)', 'else if (false)'),
    ],
    checker: 'links-open',
    seed: 400_000_014,
  },
  'closed-store-expires': {
    fault: 'A closed store expires after 30 days, although its successor is not whole',
    changes: [change('extensions/keepers/server/open/changes.ts', ", hold: 'held'")],
    checker: 'confirmed-stays',
    seed: 300_000_014,
  },
  'unasked-keeper': {
    fault: 'A start without `keepers` removes a device, and does not say that it has left the relay unread',
    changes: [change('extensions/groups/api/read-keepers.ts', 'keepers.unaskedOf(devices())', '[]')],
    checker: 'confirmed-stays',
    seed: 351_137_021,
  },
  'silent-revocation': {
    fault: 'An object loses the entries of a removed device without the event `revoked`',
    changes: [
      change('extensions/in-group/logged-object-runner.ts', "name: 'revoked', peer, count", "name: 'revoked', peer"),
    ],
    checker: 'accepted-stays',
    seed: 601_137_079,
  },
  'generous-last': {
    fault: 'A removal leaves room for entries that its author has not seen, so the removed device goes on writing',
    changes: [
      change(
        'extensions/groups/membership/membership-writer.ts',
        '[device, lastMessageOf(device)]',
        '[device, lastMessageOf(device) + 1000]',
      ),
    ],
    checker: 'removed-write-nothing',
    seed: 600_100_001,
  },
  'key-before-removal': {
    fault: 'A member gets the new key before the removal behind it, and gives it to the removed member',
    changes: [
      change('extensions/groups/keys/mailbox-key-distribution.ts', '...newestOf(members.removalProofs), '),
      change(
        'extensions/groups/membership/base-membership-log.ts',
        'this.isIn(device) && this.roster.access.mayRead(device)',
        'this.isIn(device)',
      ),
    ],
    checker: 'removed-read-nothing',
    seed: 654,
  },
  'leaver-reads-on': {
    fault: 'Leaving brings no new key, and the group returns to a device that has made a backup',
    changes: [
      NO_NOTE_OF_LEAVE,
      change(
        'extensions/groups/membership/base-membership-log.ts',
        'return this.roster.access.isStale;',
        'return false;',
      ),
    ],
    checker: 'new-key',
    ignored: ['calls-take-effect', 'left-stays-away', 'no-false-alarm'],
    seed: 3,
  },
  'backup-returns': {
    fault: 'A removal misses the key of a backup that was restored before',
    changes: REMOVES_ONLY_WHAT_SHOWS,
    checker: 'removed-stay-out',
    seed: 243,
  },
  'sleeping-phone': {
    fault: 'A device that was off counts as another person, and lets its removed sibling in again',
    changes: [
      change('extensions/groups/membership/devices-by-person.ts', 'claimed.get(device) ?? own', 'own'),
      change(
        'extensions/groups/membership/grants.ts',
        '!isUnanswered(grant) || !answered.has(grant.device)',
        '!isUnanswered(grant)',
      ),
      change(
        'extensions/devices/device-differences.ts',
        '!group.members.has(device)',
        '!group.isIn(device) && group.members.get(device)?.person !== group.members.get(our).person',
      ),
    ],
    checker: 'removed-stay-out',
    seed: 768,
  },
  'lost-device-stays': {
    fault: '`me.remove` skips a group that the app has closed, and reports success',
    changes: [
      CACHES_HANDLES,
      change(
        'extensions/devices/group-list-sync.ts',
        'if (this.#port.registry.groups.has(name)) all.push',
        'if (handle?.isClosed === false) all.push',
      ),
    ],
    checker: 'removed-stay-out',
    ignored: ['one-person'],
    seed: 52,
  },
  'absence-splits': {
    fault: 'Sealed boxes expire after 30 days, and nobody answers one that lacks a key',
    changes: [
      change(
        'extensions/keepers/server/mailboxes.ts',
        'export class Mailboxes {',
        'export class Mailboxes { tidy(nowMs) { return [...this.#items.values()].filter(({ atMs }) => atMs + 30 * 864e5 < nowMs).map((one) => this.#drop(one)); }',
      ),
      change(
        'extensions/keepers/server/keeper-agent.ts',
        '...this.#stores.tidy(now)',
        '...this.#stores.tidy(now), ...this.#mailboxes.tidy(now)',
      ),
      change(
        'extensions/groups/keys/mailbox-key-distribution.ts',
        'if (given.length > 0) {',
        'if (given.length > 0) { return;',
      ),
      change(
        'extensions/groups/keys/mailbox-poster.ts',
        'if (wasAway || isLeftBehind) this.#keyDistribution.askForSecrets();',
      ),
    ],
    checker: 'keepers-deliver',
    seed: 15,
  },
  'notes-leak': {
    fault: 'A private group merges into a friend’s group of the same name',
    changes: [
      change(
        'extensions/devices/group-list-sync.ts',
        " || !this.#devices.members.members.has(other.creator)) return 'no';",
        ") return 'no';",
      ),
      change('extensions/devices/group-list-sync.ts', 'isSame && this.#isPrivate(shell) &&', 'isSame &&'),
    ],
    checker: 'only-members-read',
    ignored: ['private-stays-private'],
    seed: 768,
  },
  'stale-handle': {
    fault: 'A device that is linked after a group was closed does not get into it',
    changes: [CACHES_HANDLES],
    checker: 'one-person',
    seed: 422,
  },
  'left-group-returns': {
    fault: 'A group returns to a device that has made a backup, and left it',
    changes: [NO_NOTE_OF_LEAVE],
    checker: 'left-stays-away',
    ignored: ['calls-take-effect'],
    seed: 63,
  },
  'refused-file-kept': {
    fault: 'A file that a full keeper has refused counts as kept',
    changes: [
      change(
        'extensions/groups/attachments/keeper-files.ts',
        "return refused === 'full' ? 'full' : 'not-taken';",
        "return refused === 'full' ? 'kept' : 'not-taken';",
      ),
    ],
    checker: 'files-arrive',
    seed: 236,
  },
  'unread-by-position': {
    fault: 'Unread is a position in the history, so a late message is never unread',
    changes: [
      change(
        'extensions/groups/history/personal-store.ts',
        'return this.#port.history.othersWhere((entry) => isAfter(this.#marks, entry) && isAfter(this.#baseline, entry));',
        `const { history } = this.#port;
        const isRead = ({ id }) => Object.entries({ ...this.#baseline, ...this.#marks }).some(([author, last]) => id.startsWith(author) && Number(/\\d+$/.exec(id)) <= last);
        return history.messages.slice(history.messages.findLastIndex(isRead) + 1).filter(({ from }) => !from.me);`,
      ),
    ],
    checker: 'unread',
    seed: 97,
  },
  'admin-cannot-remove': {
    fault: 'An admin can remove only those whom they let in, so the founder takes that right along',
    changes: [
      change(
        'extensions/groups/membership/v3/signing-permissions.ts',
        'this.isOfficer(person) || grant.line',
        'grant.line',
      ),
    ],
    checker: 'rights-hold',
    seed: 100109,
  },
  'handover-demotes': {
    fault: 'A handover drops the admins',
    changes: [
      change(
        'extensions/groups/membership/v3/role-statements.ts',
        '[...others, this.#terms.owner.id]',
        '[this.#terms.owner.id]',
      ),
    ],
    checker: 'roles-hold',
    seed: 100020,
  },
  'reader-writes-on': {
    fault: 'Members show what a reader wrote before hearing of that role',
    changes: [
      change(
        'extensions/groups/roles/void-ranges.ts',
        'return this.covers(entry.author, entry.number)',
        'return false',
      ),
    ],
    checker: 'readers-write-nothing',
    seed: 100204,
  },
  'removed-keep-key': {
    fault: 'A removal under v3 leaves the key as it is',
    changes: NO_ROTATION,
    checker: 'removed-lack-key',
    ignored: ['new-key', 'removed-read-nothing'],
    seed: 100031,
  },
  'sealed-with-old-key': {
    fault: 'After a removal under v3, messages are encrypted with the earlier key',
    changes: NO_ROTATION,
    checker: 'new-key',
    ignored: ['removed-lack-key', 'removed-read-nothing'],
    seed: 100031,
  },
  'backup-keeps-text': {
    fault: 'A take-back only hides a message, which goes into the next backup',
    changes: [NO_ERASURE],
    checker: 'erased',
    seed: 100037,
  },
  'journal-keeps-text': {
    fault: 'An erased text stays in the journal',
    changes: [change('extensions/groups/keepers/client/keeper-selection.ts', 'this.#port.outcome().isErasure = true;')],
    checker: 'erased',
    seed: 100037,
  },
  'keeper-keeps-text': {
    fault: 'Nobody redacts an erased text at the keeper',
    changes: [
      change('extensions/groups/keepers/client/keeper-selection.ts', 'this.#client.uploads?.erased(author, number);'),
    ],
    checker: 'erased',
    seed: 100117,
  },
  'upgrade-stays-local': {
    fault: 'Members do not follow an upgrade',
    changes: [
      change('extensions/groups/membership/membership-writer.ts', "outcome().updates.push({ type: 'moved' })", ';'),
    ],
    checker: 'upgrade-spreads',
    seed: 100012,
  },
  'closed-document-stays': {
    fault: 'After a restart, a document syncs only once the app opens it',
    changes: [change('extensions/groups/api/update-dispatcher.ts', 'documentLibrary.shareStored?.(this.#group);')],
    checker: 'documents',
    ignored: ['stored-replicates'],
    seed: 18,
  },
  'unopened-group-stays': {
    fault: 'A stored group replicates only once the app opens it',
    changes: [change('extensions/groups/lifecycle/background-groups.ts', 'this.#replicate(name)', 'Promise.resolve()')],
    checker: 'stored-replicates',
    seed: 214,
  },
  'unsent-evicted': {
    fault: 'Retention evicts a message of which nobody has a copy',
    changes: [
      change('extensions/groups/sync/unconfirmed-data.ts', 'number > this.#confirmed && this.hasRecipients', 'false'),
    ],
    checker: 'unsent-stays',
    seed: 97687,
  },
  'named-keeper-refuses': {
    fault: 'A keeper for anybody refuses the uploads of strangers',
    changes: [
      change(
        'extensions/keepers/server/open/writes.ts',
        'return this.#put(src, data);',
        "return Promise.resolve('forbidden');",
      ),
    ],
    checker: 'named-keepers-store',
    seed: 800100002,
  },
  'wait-forgotten': {
    fault: 'A restart ends the wait for an inviter',
    changes: [change('node/root/node-core.ts', 'await this.waitingInvites.resume();')],
    checker: 'waits-end',
    seed: 800100002,
  },
};
