/** Faults between the log and the app's code, which `--core` or `--sweep` finds. Most are as release 0.11 had them. */
import { NOTHING_SPENT } from './core-mutants.ts';
import type { Mutant } from './mutants.ts';

const NOTHING = 'undefined';
const QUEUE = 'runtime/host/agent/event-queue.ts';
const RUNNER = 'runtime/host/agent/agent-runner.ts';
const GUARD = 'runtime/host/rumors/crash-loop-guard.ts';
const ORDER = 'runtime/host/trust-order.ts';
const EXCHANGE = 'runtime/exchange/exchange.ts';
const SENT = 'runtime/host/subscriptions/sent-data.ts';
const INTERCEPTION = 'wrapper/intercept/interception.ts';
const OUTPUT_LAST = [QUEUE, '!isOwnTask(event) && !NOT_OVERTAKEN.includes(event.handler)', 'false'] as const;

export const QUEUE_MUTANTS: Readonly<Record<string, Mutant>> = {
  'incoming-reordered': {
    fault: 'A waiting line overtakes the late output of `incoming`.',
    rows: ['incoming'],
    changes: [[QUEUE, "(event.handler === 'onRumor' || event.handler === 'onAgent')", 'false']],
  },
  'outgoing-reordered': {
    fault: "An agent's waiting call overtakes the late output of `outgoing`.",
    rows: ['outgoing'],
    changes: [OUTPUT_LAST],
  },
  'target-outgoing-reordered': {
    fault: "A target's waiting event or call overtakes the late output of `outgoing`.",
    rows: ['outgoing', 'alsoPublishes'],
    changes: [[QUEUE, '!this.hasPublication', 'true']],
  },
  'publish-loses-id': {
    fault: 'A call waits behind the late output of `outgoing`, and resolves without an id before it is on disk.',
    rows: ['outgoing=overtakes'],
    changes: [
      OUTPUT_LAST,
      [
        INTERCEPTION,
        "outcomes.find((outcome) => 'lost' in outcome)",
        'void (this.#late.size > 0 && outcomes.splice(0).forEach((one) => this.#sendLate(one)))',
      ],
    ],
  },
  'pending-handler-overtakes': {
    fault: "A handler's message overtakes the output that has come while its promise was pending.",
    rows: ['outgoing', 'onPoke'],
    changes: [[INTERCEPTION, "this.#late.size === 0 || 'lost' in outcome", 'true']],
  },
  'queued-output-doubled': {
    fault: 'A queued output of `incoming` outlasts a failed write, and the log brings its input again.',
    rows: ['incoming'],
    changes: [['wrapper/intercept/arrivals.ts', 'this.#repeated === undefined', 'true']],
  },
  'close-drops-emissions': {
    fault: "A close drops what the handlers' Observables have emitted.",
    rows: ['handler=emits'],
    changes: [[RUNNER, '!this.#isInHandler', 'false']],
  },
  'open-observable-uncounted': {
    fault: 'A close does not count a delivery whose Observable is open.',
    rows: ['handler=observes'],
    changes: [[RUNNER, 'this.#reportStreams(isSaving)', NOTHING]],
  },
  'undone-emission-uncounted': {
    fault: 'A failed write loses the emissions of a delivery, without an event.',
    rows: ['handler'],
    changes: [[RUNNER, 'this.#reportStreams(false)', 'this.#streams.takeUnfinished(false)']],
  },
  'open-observable-printed': {
    fault: 'A close prints a loss for an Observable that may be endless on purpose.',
    rows: ['handler=observes'],
    changes: [['node/problems/event-kinds.ts', "event.detail === 'onAgent'", 'false']],
  },
  'close-drops-events': {
    fault: "A close drops a target's queued events, without an event.",
    rows: ['quit'],
    changes: [[RUNNER, 'this.#queue.ownCommands', '[]']],
  },
  'close-gives-up-early': {
    fault: 'A close gives up a queue that still shrinks.',
    rows: ['quit'],
    changes: [['node/root/node-core.ts', 'this.#options.limits.closeOvertimeMs', '0']],
  },
  'stop-leaves-rumors': {
    fault: 'A stop during a write saves the last events without their messages.',
    rows: ['writeMs=500'],
    changes: [['runtime/host/rumors/agent-rumors.ts', "isStopped && this.#write !== 'idle'", 'false']],
  },
  'start-skips-failed-read': {
    fault: "A failed read at an app's start drops the messages of that write.",
    changes: [['runtime/host/rumors/stored-log.ts', 'error ? reject(error) : resolve(bytes)', 'resolve(bytes)']],
  },
  'failed-read-is-missed': {
    fault: 'A read for a friend that fails once ends in `missed`.',
    changes: [['runtime/host/rumors/retried-reads.ts', 'error !== undefined', 'false']],
  },
  'truncation-skips-failed-read': {
    fault: "A failed read drops a closed app's message when the journal is truncated.",
    rows: ['maxPayloadWindowBytes'],
    changes: [
      [
        'runtime/host/rumors/closed-log.ts',
        'error ? reject(error) : resolve(this.exchange.loaded(number, record))',
        'resolve(this.exchange.loaded(number, record))',
      ],
    ],
  },
  'failed-counter-stalls': {
    fault: 'An app gets no further message after one failed read of its crash counter.',
    changes: [
      [GUARD, 'this.#store.readMeta(this.#noteKey).catch(() => undefined)', 'this.#store.readMeta(this.#noteKey)'],
    ],
  },
  'quarantine-unguarded': {
    fault: 'A quarantined message that ends the process does so at every start.',
    rows: ['crashLoop', 'version=without'],
    changes: [['wrapper/effects/own-events.ts', '{ sign: POISON, detail: { id }, isNew: true }', NOTHING]],
  },
  'quarantine-overtaken': {
    fault: 'A new message overtakes the quarantined ones that wait in the crash-loop guard.',
    rows: ['extra'],
    changes: [['runtime/host/rumors/exchange-io-adapter.ts', 'guarded !== undefined', 'false']],
  },
  'line-overtakes-block': {
    fault: 'A line overtakes a change of trust that nobody has awaited.',
    rows: ['farewell'],
    changes: [[ORDER, 'app.barriers.awaitChange(this.#settled)', NOTHING]],
  },
  'returned-line-overtakes-calls': {
    fault: 'The message that a handler returns overtakes the lines and the block that the handler has called for.',
    rows: ['inHandler=true'],
    changes: [['wrapper/effects/fixed-messages.ts', 'hostOf(bowl).order.earlierCalls()', NOTHING]],
  },
  'block-overtakes-goodbye': {
    fault: 'A change of trust applies before the earlier lines have left.',
    rows: ['farewell'],
    changes: [[ORDER, 'busy.length > 0', 'false']],
  },
  'later-goodbyes-lost': {
    fault: 'Of several goodbyes, each before its change of trust, only the first arrives.',
    rows: ['toAll=true'],
    changes: [[ORDER, '!app.barriers.isCovered', '!app.barriers.isChanging']],
  },
  'bar-holds-up-everybody': {
    fault: 'While an app has yet to kick a barred friend, it sends nothing to the others.',
    rows: ['farewell'],
    changes: [['runtime/exchange/pauses.ts', 'this.#ofRumors > 0', 'this.#ofRumors + this.#barred.size > 0']],
  },
  'readmitted-gets-the-between': {
    fault: 'A friend who is barred and admitted again, before the app has caught up, gets the lines in between.',
    changes: [['runtime/host/subscriptions/trust-lag.ts', 'peer.beginAfter(exchange.last)', NOTHING]],
  },
  'config-overtakes-goodbye': {
    fault: 'A narrower `tell` shares its write with the lines before or after it.',
    rows: ['change=tell'],
    changes: [['runtime/host/host.ts', 'command.mark === GOSSIP_CONFIG_MARK', 'false']],
  },
  'restart-forgets-sender': {
    fault: "A blocked friend's waiting lines reach the app after a restart.",
    rows: ['block', 'handler=slow'],
    changes: [[EXCHANGE, 'this.#replay.takeSenders()', '[]']],
  },
  'part-forgets-sender': {
    fault: "A dropped friend's waiting lines escape a later block.",
    rows: ['block', 'part', 'handler=slow'],
    changes: [[EXCHANGE, 'this.#senders.release(peer, this.#handedOnDisk)', 'this.#senders.forget(peer)']],
  },
  'edited-line-readdressed': {
    fault: 'A line whose data `outgoing` has changed gets the readers of that later moment.',
    rows: ['addressed', 'outgoing'],
    changes: [['wrapper/effects/chosen-audience.ts', 'earlier !== undefined && hasMoved(earlier, marks)', 'false']],
  },
  'poke-has-later-data': {
    fault: 'A poke carries what a later event has put into its object.',
    rows: ['deal'],
    changes: [
      [
        SENT,
        'new OutgoingFact(effect, to.maxWireBytes).encoded()',
        "((sent) => (effect.type === 'poke' ? sent : sent.encoded()))(new OutgoingFact(effect, to.maxWireBytes))",
      ],
    ],
  },
  'fact-has-later-data': {
    fault: 'A fact carries what a later event has put into its object.',
    rows: ['deal'],
    changes: [[SENT, 'to.subscriptions.hasRemote(effect.paths)', 'false']],
  },
  'local-watcher-gets-copy': {
    fault: 'A watcher at the same node gets a copy of a fact.',
    rows: ['deal'],
    changes: [
      [
        'runtime/host/host.ts',
        'effect.sent ?? new OutgoingFact(effect, this.#maxWireBytes)',
        'new OutgoingFact({ ...effect, data: structuredClone(effect.data) }, this.#maxWireBytes)',
      ],
    ],
  },
  'rejected-call-leaves': {
    fault: 'The late output of a call that a failed write has rejected is published.',
    rows: ['outgoing', 'failWrite'],
    changes: [[INTERCEPTION, 'isUndone?.(outcome)', 'false']],
  },
  'close-counts-outputs': {
    fault: 'A close takes a queue in which outputs replace their inputs for one that stands still.',
    rows: ['quit', 'outgoing'],
    changes: [
      [RUNNER, 'this.#queue.requests', '{ ...this.#queue.requests, taken: -this.#queue.requests.queued }'],
      ['node/root/shutdown-drain.ts', 'taken === before', 'taken <= before'],
    ],
  },
  'last-write-fails-silently': {
    fault: "A write that fails after an app's stop loses a target's events without a trace.",
    rows: ['writeMs=500', 'closeTimeoutMs', 'failWrite'],
    changes: [[RUNNER, 'this.#isStopped && isOwnTask(event)', 'false']],
  },
  'blocked-follower-forgotten': {
    fault: "A blocked follower's waiting lines reach a slow agent after a crash.",
    rows: ['block', 'handler=slow', 'unsigned'],
    changes: [[EXCHANGE, 'this.#senders.save(this.handed)', NOTHING]],
  },
  'failed-write-forgets-sender': {
    fault: "A blocked stranger's waiting lines reach the app if the write of their dropping fails.",
    rows: ['block', 'handler=slow', 'open'],
    changes: [[EXCHANGE, 'Math.min(this.handed, this.evictedDeliveries.savedTo)', 'this.handed']],
  },
  'observed-answer-adds-hop': {
    fault: 'Under `durable: false`, a restart gives a line that an Observable has saved another hop.',
    rows: ['byContent', 'handler'],
    changes: [['wrapper/saved/answer-reach.ts', 'isStream(returned)', 'false'], NOTHING_SPENT],
  },
  'unread-blocked-uncounted': {
    fault: 'A block drops lines that wait for a subscriber of `received$` who never comes, without an event.',
    rows: ['late', 'block'],
    changes: [['wrapper/inbox/inbox.ts', 'counts.length > 0', 'false']],
  },
};
