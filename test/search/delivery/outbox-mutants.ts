/** Faults at the seam between the core and the outbox, as release 0.11 had them. */
import type { Mutant } from './mutants.ts';

const NOTHING = 'undefined';
const APP = 'extensions/outbox/apps/attached-app.ts';
const QUESTION = 'extensions/outbox/apps/watch-question.ts';
const TRUST = 'extensions/outbox/apps/app-trust.ts';
const VIEW = 'extensions/outbox/apps/app-view.ts';
const READER = 'extensions/outbox/reading/outbox-reader.ts';
const INTAKE = 'extensions/outbox/reading/rumor-intake.ts';
const WRITER = 'extensions/outbox/writing/app-writer.ts';
const CURSOR = 'extensions/outbox/core/outbox-cursor.ts';

export const OUTBOX_MUTANTS: Readonly<Record<string, Mutant>> = {
  'verdict-lasts-for-good': {
    fault: 'The outbox does not ask `onWatch` again at a start.',
    rows: ['laterRefusal'],
    changes: [[WRITER, 'app.answersWatches && app.log === undefined', 'false']],
  },
  'own-line-expires-early': {
    fault: 'An own line leaves the outbox as soon as a forward does.',
    rows: ['longAbsence'],
    changes: [[WRITER, 'isOwn || this.app.config?.pass !== false', 'false']],
  },
  'sibling-ignores-readers': {
    fault: "The user's other device forwards a line to whomever it admits.",
    rows: ['twoDevices'],
    changes: [['runtime/exchange/named-copies.ts', 'record.kind === READERS', 'false']],
  },
  'linked-device-inherits-nothing': {
    fault: "A friend's linked device does not read the envelopes for that friend.",
    rows: ['link'],
    changes: [[TRUST, 'earlier === undefined', 'true']],
  },
  'block-takes-heads': {
    fault: 'A block takes a withdrawal back from the relay.',
    rows: ['withdraw', 'block'],
    changes: [[TRUST, '!audiences.isRemoved(peer)', '!audiences.isShutOut(peer)']],
  },
  'block-leaves-items': {
    fault: "A blocked friend keeps the user's items.",
    rows: ['post', 'block'],
    changes: [['extensions/items/core/narrowing.ts', 'isDiscreet || reach === 0', 'true']],
  },
  'take-back-is-final': {
    fault: 'The outbox does not take again what it took back while the app was closed.',
    rows: ['changeClosed'],
    changes: [[APP, 'this.cursor.retake(pal)', NOTHING]],
  },
  'take-back-uncounted': {
    fault: 'Nobody counts a line that was taken back after it had left the log.',
    rows: ['changeClosed', 'MAX_RUMORS'],
    changes: [[APP, "this.report(strandedEvent('unacknowledged', count, id))", NOTHING]],
  },
  'bar-forgets-outbox': {
    fault: 'The end of a backlog does not count the lines that only the outbox still had.',
    rows: ['otherApp', 'block'],
    changes: [['runtime/exchange/backlogs.ts', 'this.#fates.endingInOutbox(to)', NOTHING]],
  },
  'bypassed-loss-uncounted': {
    fault: 'A friend who is admitted late is not told of the lines that the log has dropped.',
    rows: ['onWatch=refuses', 'MAX_RUMORS'],
    changes: [[CURSOR, 'this.#retaken.has(pal) ? 0 : pal.losses.unsent.lost', '0']],
  },
  'new-outbox-skips-old': {
    fault: 'A new outbox skips the lines that have waited for 30 days.',
    rows: ['outboxLater', 'days=40'],
    changes: [
      [
        CURSOR,
        'this.#lacks(pal, slot)',
        'this.#lacks(pal, slot) && !(this.isNew && arrivedMs < terms.recentMs - 2592e6)',
      ],
    ],
  },
  'unsaved-poke-passed': {
    fault: 'The reader passes a poke whose write has failed.',
    rows: ['neverMet'],
    changes: [[READER, 'errors.some(isUnhandled)', 'false']],
  },
  'unsaved-answer-dropped': {
    fault: "An agent does not get a poke's answer again after a failed write.",
    rows: ['neverMet', 'reply'],
    changes: [['runtime/host/hosted-agent.ts', 'isUndone(error)', 'false']],
  },
  'refusal-ignored': {
    fault: 'A friend whom `onWatch` refuses gets lines through the outbox.',
    rows: ['onWatch=refuses'],
    changes: [[APP, "verdict !== 'accepted' && this.answersWatches", 'false']],
  },
  'refusal-is-final': {
    fault: 'The outbox asks `onWatch` about a refused friend only at the next start.',
    rows: ['approve'],
    changes: [[WRITER, 'this.#refusedMs.set(pal, nowMs)', 'this.#refusedMs.set(pal, NaN)']],
  },
  'exception-allows-closing': {
    fault: 'The status allows closing while the lines for a friend wait for an `onWatch` that has thrown.',
    rows: ['onWatch=throws'],
    changes: [[VIEW, 'writer.awaitsVerdict', 'false']],
  },
  'closed-app-writes': {
    fault: 'The upload of a closed app ends in an envelope for a friend who is blocked meanwhile.',
    rows: ['closeInUpload'],
    changes: [
      [
        WRITER,
        "this.app.isDetached || all.some(([, { state }]) => state === 'failed')",
        "all.some(([, { state }]) => state === 'failed')",
      ],
    ],
  },
  'reading-outruns-handler': {
    fault: 'The reader pushes lines out of the log that a slow handler has yet to get.',
    rows: ['handler=slow', 'MAX_RUMORS', 'bytes=2000'],
    changes: [[APP, 'log.isAppBehind(this.#arriving)', 'false']],
  },
  'withdrawn-lines-pause-reading': {
    fault: 'The reader takes the lines that a failed write has withdrawn for ones that its handler has yet to get.',
    rows: ['MAX_RUMORS', 'failWrite'],
    changes: [['runtime/host/rumors/running-log.ts', 'parts.log.rumors.from(handed + 1)', 'handed + 1']],
  },
  'drop-before-outbox-uncounted': {
    fault: 'A new outbox does not tell a friend of the lines that the log has dropped before.',
    rows: ['outboxLater', 'MAX_RUMORS'],
    changes: [[CURSOR, 'pal.losses.unsent.lost > 0', 'false']],
  },
  'wait-not-shown': {
    fault: 'A reader who waits for a large line has no sign of it.',
    rows: ['bytes'],
    changes: [[VIEW, 'heldUp > 0', 'false']],
  },
  'taken-back-stays-confirmed': {
    fault: 'A line that the outbox has taken back counts as confirmed, although it is still owed.',
    rows: ['refusedInvite'],
    changes: [[APP, 'exchange.unconfirmed.reopen(pal)', NOTHING]],
  },
  'exception-is-consent': {
    fault: 'An exception of `onWatch` counts as an empty answer, so the friend never gets the history.',
    rows: ['onWatch=throws', 'byContent'],
    changes: [[QUESTION, "error === undefined ? 'refused' : 'thrown'", "error === undefined ? 'refused' : 'accepted'"]],
  },
  'close-asks-nobody': {
    fault: 'A node that closes does not ask `onWatch` about the friends whom it has refused.',
    rows: ['approveAndQuit'],
    changes: [[WRITER, 'this.#refusedMs.clear()', NOTHING]],
  },
  'close-asks-in-each-round': {
    fault: 'Each round of a close asks a refusing `onWatch` again, which makes the next round due.',
    rows: ['onWatch=refuses'],
    changes: [
      [WRITER, '!this.#isClosing', 'true'],
      [WRITER, 'question?.isOpen === true', 'false'],
    ],
  },
  'link-refusal-keeps-consent': {
    fault: 'A friend whom `onWatch` has refused on a link goes on getting lines through the outbox.',
    rows: ['verdict=refuses'],
    changes: [[VIEW, 'this.#port.writer()?.refused(pal)', NOTHING]],
  },
  'link-exception-ends-consent': {
    fault: "An exception of `onWatch` on a link holds up an accepted friend's lines.",
    rows: ['verdict=throws'],
    changes: [
      [
        'runtime/host/host.ts',
        'running.failedWatches.add(subscriber.peer)',
        '[running.failedWatches.add(subscriber.peer), running.rumors?.outbox?.refused(subscriber.peer)]',
      ],
    ],
  },
  'script-leaves-quietly': {
    fault: 'A script that closes its app before its node sends nothing, and prints nothing.',
    rows: ['script'],
    changes: [[VIEW, 'this.#port.writer()?.isBehind === true', 'false']],
  },
  'apps-share-a-pass': {
    fault: "One app's slow handler holds up the reading of all apps.",
    rows: ['stuck'],
    changes: [[READER, 'void this.#readFor(app, due)', 'await this.#readFor(app, due)']],
  },
  'round-waits-for-agent': {
    fault: "One app's slow handler holds up the uploads of all apps once a friend's first answers are due.",
    rows: ['stuck'],
    changes: [[APP, 'question.wait(this.#port.clock)', 'question.ended']],
  },
  'status-misses-longer-reach': {
    fault: "The status allows closing just before a longer reach rewinds the outbox's cursor.",
    rows: ['hearAll'],
    changes: [[VIEW, 'this.#app.isExtending', 'false']],
  },
  'gone-is-not-said': {
    fault: 'A writer that has lost a large line lets its readers wait for it.',
    rows: ['relayWiped', 'otherApp'],
    changes: [[WRITER, 'this.#addAll(gone)', NOTHING]],
  },
  'gone-counted-twice': {
    fault: 'A reader whose hour has passed counts a large line twice that its writer has lost.',
    rows: ['relayWiped', 'otherApp'],
    changes: [[INTAKE, 'gone.length > 0', 'gone.length > 0 && (await this.#takeRumors(source, entries))']],
  },
  'erased-outbox-holds-up': {
    fault: 'A reader waits for a large line of an outbox that is erased.',
    rows: ['relayWiped', 'outboxOff'],
    changes: [[INTAKE, 'source.isErased === true', 'false']],
  },
  'unblock-drops-held-lines': {
    fault: 'An unblock drops the lines that a large one holds up, without a count.',
    rows: ['relayWiped', 'changeClosed'],
    changes: [[READER, 'app.lacks(id)', 'false']],
  },
  'refused-friend-is-proxy': {
    fault: 'A friend whom `onWatch` refuses gets lines as their proxy.',
    rows: ['pass', 'onWatch=refuses'],
    changes: [['extensions/outbox/mailbox/stem-surveyor.ts', 'accepted?.has(pal) !== false', 'true']],
  },
  'unblock-delivers-stems': {
    fault: 'An unblock delivers the lines that the friend has passed during the block.',
    rows: ['pass', 'block'],
    changes: [[READER, 'this.#skipStems(app, peer)', NOTHING]],
  },
  'loss-counted-twice': {
    fault: "A line that both the outbox and a friend's backlog have lost is counted twice.",
    rows: ['relayOff', 'otherApp'],
    changes: [[CURSOR, 'this.#own.losses.unsent.lost', '0']],
  },
  'addressed-loss-counted-twice': {
    fault: 'An addressed line that the outbox has lost before taking it is counted twice.',
    rows: ['relayOff', 'otherApp', 'addressed'],
    changes: [[CURSOR, 'pal.losses.unsent.unlisted', '0']],
  },
};
