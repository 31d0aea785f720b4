/** Faults at the seam between the core and the outbox, as release 0.11 had them. */
import type { Mutant } from './mutants.ts';

const NOTHING = 'undefined';
const APP = 'extensions/outbox/apps/attached-app.ts';
const VIEW = 'extensions/outbox/apps/app-view.ts';
const READER = 'extensions/outbox/reading/outbox-reader.ts';
const WRITER = 'extensions/outbox/writing/app-writer.ts';
const CURSOR = 'runtime/exchange/outbox-cursor.ts';

export const OUTBOX_MUTANTS: Readonly<Record<string, Mutant>> = {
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
    changes: [[APP, 'refused !== undefined && this.answersWatches', 'false']],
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
};
