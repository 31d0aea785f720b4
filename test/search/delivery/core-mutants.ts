/** Faults of the core, which `--core` or `--sweep` finds. Most are as release 0.10 had them. */
import type { Mutant } from './mutants.ts';

const NOTHING = 'undefined';
const RUN = 'wrapper/gossip-run.ts';
const AGENT_RUMORS = 'runtime/host/rumors/agent-rumors.ts';
const AUDIENCE = 'wrapper/effects/chosen-audience.ts';
const TRUST_LAG = 'runtime/host/subscriptions/trust-lag.ts';
const REACH = 'wrapper/saved/answer-reach.ts';
const INBOX = 'wrapper/inbox/inbox.ts';
/** An answer that the node does not recognise is also refused by its mark. */
export const NOTHING_SPENT = ['wrapper/saved/spent-marks.ts', 'saved.get(PREFIX + mark)', NOTHING] as const;
/** The calls of `node.pals` have a second wait for the apps' earlier calls. */
const CHANGE_AT_ONCE = ['runtime/host/trust-order.ts', 'busy.length > 0', 'false'] as const;

export const CORE_MUTANTS: Readonly<Record<string, Mutant>> = {
  'forwarder-skips-backlog': {
    fault: "A forwarder leaves others' lines out of the backlog of a friend who was away.",
    changes: [
      [
        'runtime/exchange/rumor-sender.ts',
        'this.#reachFor(to, number, slot) === 0',
        'this.#reachFor(to, number, slot) === 0 || (rumors.source[slot] !== 0 && number <= to.sending.openedAt)',
      ],
    ],
  },
  'any-label-will-do': {
    fault: 'A friend with any label counts as having every label.',
    changes: [['pals/trust-of.ts', 'labelsOf(device).includes(label)', 'labelsOf(device).length > 0']],
  },
  'seen-before-written': {
    fault: 'An id stays in the seen-set although its write has failed.',
    changes: [
      [
        'store/commit-batch.ts',
        'entries.some(({ isDiscreet }) => isDiscreet)',
        '(this.#port.remembered(bytes), entries.some(({ isDiscreet }) => isDiscreet))',
      ],
    ],
  },
  'id-without-rumor': {
    fault: "A `publish` resolves with the record of its id, while the rumor waits for the log's next write.",
    rows: ['writeMs'],
    changes: [['runtime/host/hosted-agent.ts', 'this.rumors?.delaysWrite === true', 'false']],
  },
  'full-disk-repeats-handler': {
    fault: 'A full disk runs a handler again each second.',
    rows: ['fullDisk'],
    changes: [['runtime/host/state/disk-gate.ts', "this.#state === 'closed'", 'false']],
  },
  'held-delivered-early': {
    fault: 'A proxy marks a held line as delivered when its delivery is only queued.',
    rows: ['pass'],
    changes: [
      [
        'wrapper/core/rumor-routing-decisions.ts',
        "config.pass === true && !had && verdict.type === 'valid' && this.#passing.has(id)",
        'config.pass === true && !had && (this.#passing.delivered(id), true)',
      ],
      [RUN, 'route === undefined || this.core.isDelivered(id)', 'false'],
      [RUN, 'route.hops', 'route?.hops ?? 0'],
    ],
  },
  'refusal-unreported': {
    fault: 'A schema refuses a line that has waited across a restart or in quarantine, without an event.',
    rows: ['version=strict'],
    changes: [
      ['runtime/host/rumors/exchange-io-adapter.ts', "report.type === 'event'", 'false'],
      ['wrapper/saved/quarantine-release.ts', "notice.push({ type: 'report', report: refusal })", NOTHING],
    ],
  },
  'held-up-unreported': {
    fault: 'A line that an earlier run could not forward for `accept` goes no further, without an event.',
    rows: ['accept', 'extra'],
    changes: [['wrapper/rumor/rumor-validator.ts', 'this.#mayHaveHeldUp(delayMs)', 'false']],
  },
  'block-takes-forwards': {
    fault: 'A block drops all waiting lines that the blocked friend has brought, without an event.',
    rows: ['block'],
    changes: [
      [
        'wrapper/rumor/blocked-since.ts',
        "by !== undefined && trust.listed?.('targets')?.includes(by) === true ? undefined : [COUNTED.blocked]",
        '[]',
      ],
    ],
  },
  'follower-not-told': {
    fault: 'A connected follower or stranger does not learn what the log has dropped.',
    rows: ['MAX_RUMORS'],
    changes: [
      ['runtime/exchange/loss-ledger.ts', 'this.#peers.isDue(peer, slot)', 'this.#peers.lacks(peer, slot)'],
      [
        'runtime/exchange/rumor-sender.ts',
        'record === null && !isRetracted',
        'record === null && to.hasBacklog && !isRetracted',
      ],
    ],
  },
  'first-reader-forgotten': {
    fault: 'An own line that waits outside all backlogs is not unconfirmed, and not counted after a crash.',
    changes: [
      ['runtime/exchange/own-fates.ts', 'mayBeNoted && this.#waitsOutsideBacklogs(number)', 'false'],
      ['runtime/exchange/unconfirmed-rumors.ts', 'this.#fates.awaitsNewcomer(number)', 'false'],
    ],
  },
  'failed-watch-stays': {
    fault: 'One exception in `onWatch` cuts a friend off for as long as the link lasts.',
    rows: ['onWatch=throws'],
    changes: [['runtime/host/host.ts', 'running.failedWatches.add(subscriber.peer)', NOTHING]],
  },
  'online-too-soon': {
    fault: 'Under `durable: false`, the status lists a friend whom a line would still miss.',
    rows: ['greets'],
    changes: [['node/status/friends-status.ts', 'this.#isConnecting(device)', 'false']],
  },
  'retry-drops-queue': {
    fault: 'A caught error takes the lines that wait in an operator, without an event.',
    rows: ['incoming=retries'],
    changes: [['wrapper/intercept/pipeline.ts', 'this.#tracer.takeFailure()', 'false']],
  },
  'loss-unprinted': {
    fault: 'A node prints nothing for a failed write, an oversized line, or one that a close cuts off in an operator.',
    changes: [
      [
        'node/problems/problems.ts',
        'PRINTED.includes(kind)',
        'PRINTED.includes(kind) && !/store-f|bad-r|operator/.test(problem.name)',
      ],
    ],
  },
  'unread-unreported': {
    fault: 'An app of `{}` closes with unread lines, without an event.',
    rows: ['late'],
    changes: [
      [INBOX, 'this.#host.isStored && needsListener(message)', 'false'],
      [INBOX, 'messages.length > 0', 'false'],
    ],
  },
  'unread-lost-at-crash': {
    fault: 'A crash takes the lines that wait for the first subscriber of `received$`, without an event.',
    rows: ['late'],
    changes: [[INBOX, 'restoreMessages(host.saved(), marks)', 'restoreMessages(new Map(), marks)']],
  },
  'unread-counted-late': {
    fault: 'A line that waits for the first subscriber of `received$` is saved long after its delivery.',
    rows: ['late', 'writeMs'],
    changes: [
      [
        INBOX,
        'this.#commit([...(saving === undefined ? [] : [saving.effect]), ...this.#trim(queue)])',
        'this.#context.clock.after(5_000, () => this.#commit(saving ? [saving.effect] : []))',
      ],
    ],
  },
  'unread-escapes-block': {
    fault: 'The lines that wait for the first subscriber of `received$` escape a block.',
    rows: ['late', 'block'],
    changes: [[INBOX, 'dropIfBlockedSince(blockEpoch, message, this.#context, this.#host)', NOTHING]],
  },
  'stranger-escapes-block': {
    fault: "A blocked stranger's waiting lines lose their sender, and so escape the block.",
    rows: ['open', 'block'],
    changes: [['runtime/exchange/waiting-senders.ts', 'last > handed', 'false']],
  },
  'trust-overtakes-lines': {
    fault: 'A new label, an unblock or a new friend admits somebody to the lines from before it.',
    rows: ['burst'],
    changes: [['pals/pals-agent.ts', "['meet', 'part', 'block', 'unblock', 'redeem']", "['part']"], CHANGE_AT_ONCE],
  },
  'part-overtakes-lines': {
    fault: 'The loss of a label takes somebody from the readers of the lines from before it.',
    rows: ['burst', 'addressed'],
    changes: [
      ['pals/pals-agent.ts', 'readCommand(data)?.type', "readCommand(data)?.type.replace(/part|unfriend/, '')"],
      CHANGE_AT_ONCE,
    ],
  },
  'backlog-reaches-back': {
    fault: "While friends' lines wait for the app, a new pal's backlog has the own lines from before the `meet`.",
    rows: ['handler=slow', 'part'],
    changes: [
      [AGENT_RUMORS, '!(traits.answersWatches || offersPast)', 'false'],
      [AGENT_RUMORS, 'offersPast ? 0 : fates.newest', '0'],
    ],
  },
  'audience-runs-late': {
    fault: "`audience` runs at a line's turn, and sees what the app has changed since the call.",
    rows: ['addressed'],
    changes: [[AUDIENCE, 'choices.get(message)?.result ?? resultOf(message, marks)', 'resultOf(message, marks)']],
  },
  'dropped-reader-broadcasts': {
    fault: 'A line goes to everybody if the schema drops the field that names its reader.',
    rows: ['addressed', 'schema=forgets'],
    changes: [[AUDIENCE, 'droppedReaders(mark, rule.audience, checked.value, data, surplus)', NOTHING]],
  },
  'batch-takes-first-readers': {
    fault: 'A batch that spreads a broadcast brings a private line to everybody.',
    rows: ['batching=spreads'],
    changes: [['wrapper/intercept/interception.ts', 'haveOneAudience(members)', 'true']],
  },
  'batch-takes-first-moment': {
    fault: 'A batch brings a line to a friend whom `tell` excluded at its call.',
    rows: ['batch', 'andBack=true'],
    changes: [
      ['wrapper/intercept/interception.ts', 'members ?? (input === undefined ? [] : [input])', '[input ?? {}]'],
    ],
  },
  'lone-author-publishes': {
    fault: "Under `'stem'`, an author who has no proxy publishes her line herself.",
    rows: ['pass=stem'],
    changes: [
      ['wrapper/core/proxy-passing.ts', 'config.pass === true && !rumor.isToPass && this.proxies.hasAny', 'true'],
    ],
  },
  'held-line-crosses-networks': {
    fault: 'A line that waits for a proxy goes to a stranger in another network.',
    rows: ['pass', 'otherNetwork'],
    changes: [['wrapper/saved/held-rumor-format.ts', 'network !== enteredNetwork.fingerprint', 'false']],
  },
  'recent-line-crosses-networks': {
    fault: 'A stranger in another network gets the recent lines of an open app.',
    rows: ['otherNetwork'],
    changes: [['runtime/host/rumors/stored-log.ts', 'networkStart > (parts[0]?.position ?? Infinity)', 'false']],
  },
  'untraced-output-broadcast': {
    fault: 'A line for one friend that `outgoing` has rebuilt gets the readers of that later moment.',
    rows: ['addressed', 'outgoing=rebuilds'],
    changes: [['wrapper/intercept/interception.ts', '!this.#hasHadPrivate', 'true']],
  },
  'named-friend-admitted-later': {
    fault: 'A line that waits in `outgoing` reaches a named friend who was blocked at its call.',
    rows: ['addressed', 'outgoing', 'block'],
    changes: [['wrapper/effects/addressing.ts', '!wasReader(id, past, bowl)', 'false']],
  },
  'ended-incoming-drops': {
    fault: 'The lines that come after `incoming` has completed fail, and do not come again.',
    rows: ['incoming=ends'],
    changes: [['wrapper/intercept/interception.ts', 'this.#host.suspendDeliveries()', NOTHING]],
  },
  'last-delivery-unreported': {
    fault: 'A close ends `events$` while the report of a line that `incoming` has cut off waits for its write.',
    rows: ['incoming=delays'],
    changes: [['node/handles/running-app.ts', '(this.#readers ?? this.#flushing)', 'this.#readers']],
  },
  'failed-block-stays': {
    fault: 'An app goes on barring a stranger whose block could not be written.',
    rows: ['open', 'failWrite'],
    changes: [['node/root/node-core.ts', 'this.#host.after(PALS, () => this.#host.trustChanged())', NOTHING]],
  },
  'had-line-quarantined': {
    fault: 'A proxy sets aside a line that it has handled, if an update has dropped the mark, and gets it again later.',
    rows: ['pass=coin', 'update'],
    changes: [['wrapper/core/rumor-routing-decisions.ts', 'had === true', 'false']],
  },
  'deliveries-stay-unwritten': {
    fault: 'Under `durable: false`, the effects of the last deliveries wait for a turn that does not come.',
    rows: ['MAX_RUMORS'],
    changes: [[AGENT_RUMORS, '!this.delaysWrite', '(this.#port.keepsRumors && !this.delaysWrite)']],
  },
  'local-line-answered': {
    fault: '`onWatch` sends a line to which `outgoing` gives no hops.',
    rows: ['outgoing=local'],
    changes: [
      ['wrapper/intercept/answer-pipeline.ts', 'message.hops === 0 && answer.hops !== 0', 'false'],
      [REACH, 'this.#savedHops(sent, bowl)', '-1'],
      [REACH, 'given !== sent', 'false'],
      NOTHING_SPENT,
    ],
  },
  'default-adds-hop': {
    fault: 'A default in the schema gives an answer a new id, and so another hop.',
    rows: ['byContent', 'schema'],
    changes: [[REACH, 'idAsHeard(shown, marks, bowl)', 'id'], NOTHING_SPENT],
  },
  'narrower-schema-adds-hop': {
    fault: 'An update that drops a field gives a saved line a new id, and so another hop.',
    rows: ['byContent', 'version=strict'],
    changes: [[REACH, 'given !== sent', 'false'], NOTHING_SPENT],
  },
  'volatile-answer-adds-hop': {
    fault: 'Under `durable: false`, a restart gives a saved line another hop.',
    rows: ['byContent'],
    changes: [[REACH, '!isKnown && !isClaimed', 'true'], NOTHING_SPENT],
  },
  'unknown-sender-is-self': {
    fault: "A line whose sender is no longer known has the node's own id as its `src`.",
    changes: [[RUN, 'isUnknown && shown.address === undefined', 'false']],
  },
  'volatile-forgets-held': {
    fault: 'With `pass` and `durable: false`, an author gets her own line.',
    rows: ['pass'],
    changes: [[RUN, 'this.#hadWhileHeld?.delete(id) === true', 'false']],
  },
  'delayed-line-unwritten': {
    fault: 'A line that `incoming` has delayed is lost at a failed write, without its event.',
    rows: ['incoming'],
    changes: [
      ['wrapper/intercept/interception.ts', "this.#perform(unsavedReport(output.message, 'incoming'))", NOTHING],
    ],
  },
  'forwards-past-block': {
    fault: "A node forwards to a blocked friend until its slow agent's queue reaches the block.",
    rows: ['handler=slow'],
    changes: [[TRUST_LAG, 'exchange.pauses.bar(peer)', 'void peer']],
  },
  'hears-past-block': {
    fault: "A node takes a blocked friend's lines until its slow agent's queue reaches the block.",
    rows: ['handler=slow'],
    changes: [[TRUST_LAG, "this.#sources(peer) !== 'owed'", 'false']],
  },
  'block-overtakes-calls': {
    fault: 'A block keeps the queued lines from a friend, and `stranded` does not count them.',
    rows: ['burst'],
    changes: [['pals/pals-agent.ts', 'one === type', "one === type && one !== 'block'"], CHANGE_AT_ONCE],
  },
  'wider-schema-adds-hop': {
    fault: 'An update that keeps a field gives a saved line without hops a new id, and so a hop.',
    rows: ['byContent', 'version=strict'],
    changes: [[REACH, 'idAsGiven(shown, marks, bowl)', 'sent'], NOTHING_SPENT],
  },
  'bad-rumor-hides-reason': {
    fault: "A line that is too large is not reported after a friend's messages for which `accept` has thrown.",
    rows: ['maxPayloadBytes', 'accept=throws'],
    changes: [['node/handles/running-app.ts', "name === 'bad-rumor'", 'false']],
  },
  'evicted-in-delivery-is-passed': {
    fault: 'A proxy is passed a line that has left its log during the delivery, and takes it for new.',
    rows: ['MAX_RUMORS', 'pass'],
    changes: [[AGENT_RUMORS, 'this.#exchange.evictedDeliveries.get(start)?.reach', NOTHING]],
  },
  'evicted-not-withdrawn': {
    fault: 'A failed write withdraws only the lines that are still in the table.',
    rows: ['MAX_RUMORS'],
    changes: [['runtime/exchange/exchange.ts', 'this.#log.withdrawEvicted(id)', NOTHING]],
  },
  'evicted-in-delivery-returns': {
    fault: 'A line that leaves the log before its delivery is on disk is new when a second copy comes.',
    rows: ['MAX_RUMORS'],
    changes: [
      ['runtime/host/rumors/exchange-io-adapter.ts', 'this.exchange.evictedDeliveries.has(bytes, idAt)', 'false'],
    ],
  },
};
