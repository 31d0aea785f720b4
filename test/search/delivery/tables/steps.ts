/** What users and operators do. A step returns `false` where it does not apply. */
import { DAY, type Feature, type Person, type Step } from '../history.ts';
import type { Version } from '../world/app.ts';
import { batch } from '../world/batches.ts';
import { deal } from '../world/cards.ts';
import { closeAtLine, crashLoop, misuse, quit, tick } from '../world/core-actions.ts';
import * as devices from '../world/device-actions.ts';
import type { Device } from '../world/device.ts';
import { farewell } from '../world/farewell.ts';
import * as lone from '../world/lone-visits.ts';
import { visitOtherNetwork } from '../world/other-network.ts';
import * as outbox from '../world/outbox-actions.ts';
import * as messages from '../world/message-actions.ts';
import type { Lie, Relay } from '../world/relay.ts';
import { meetStranger } from '../world/stranger.ts';
import { joinLate } from '../world/topic-actions.ts';
import * as trust from '../world/trust-actions.ts';
import type { LABELS, WhosName } from './core.ts';
import { WITH_OUTBOX } from './settings.ts';

export interface Args {
  /** Which of the user's devices acts. Each index wraps around. */
  readonly device?: number;
  /** An index into the items, replies or relays. */
  readonly which?: number;
  readonly whom?: Person;
  /** With `each`, every write of a burst has a key of its own. */
  readonly key?: number | 'each';
  readonly to?: 'all' | 'friends' | 'family';
  /** The number of lines that are published without an `await` between them. */
  readonly atOnce?: number;
  readonly hops?: number;
  readonly pass?: boolean | 'stem';
  readonly label?: (typeof LABELS)[number];
  /** Without it, `hear` or `tell` alternates between the mutuals and the family. */
  readonly whos?: WhosName;
  /** The user meets a stranger, in place of everybody else. */
  readonly stranger?: true;
  /** The list that a farewell changes. With `tell`, it narrows that to the label `work`. */
  readonly change?: 'blocked' | 'friends' | 'family' | 'tell';
  /** A farewell is for every friend in turn. */
  readonly toAll?: boolean;
  /** The same program undoes the change, and writes again. */
  readonly andBack?: boolean;
  /** The handler of a friend's line makes the calls. */
  readonly inHandler?: boolean;
  /** That handler awaits its calls. */
  readonly awaited?: boolean;
  /** How `outgoing` makes one message of several. */
  readonly batching?: 'groups' | 'spreads' | 'rebuilds';
  /** Each turn of the event loop takes this long during the step. */
  readonly turnMs?: number;
  /** What `onWatch` does at a friend whom it has accepted. */
  readonly verdict?: 'refuses' | 'throws';
  /** Each message to the relay takes this much longer. */
  readonly delayMs?: number;
  readonly days?: number;
  readonly kiB?: number;
  readonly version?: Version;
  readonly lie?: Lie;
}

export interface Kind extends Feature {
  /** A `write` and a `call` take place during a visit with the app, and `node` during one without it. */
  readonly needs: 'write' | 'call' | 'node' | 'nothing';
  /** How often seeds choose it, beside the other writes or faults. 0 leaves it to crowded seeds. @defaultValue 1 */
  readonly weight?: number;
  /** It changes who knows whom, so a crowded seed takes its bursts in this turn. Those from 2 on come last. */
  readonly turn?: 1 | 2 | 3;
  readonly args?: { readonly [Name in keyof Args]: readonly Args[Name][] };
  /** @param at counts the writes of a burst */
  run(device: Device, step: Step, at: number): unknown;
}

const which = [0, 1, 2, 3, 4, 5];
const whom = ['Ann', 'Bob', 'Cat', 'Dan'] as const;
const LIES = ['replay', 'withhold', 'garble'] as const;
const key = [0, 0, 1, 'each'] as const;

const atRelay = (run: (relay: Relay, step: Step) => unknown, args?: Kind['args']): Kind => ({
  needs: 'nothing',
  args: { which: [0, 1], ...args },
  run({ world }, step) {
    const relay = world.relays[(step.which ?? 0) % world.relays.length];
    world.ledger.relayChanged();
    return relay !== undefined && run(relay, step);
  },
  ...WITH_OUTBOX,
});

export type StepName =
  | ('say' | 'post' | 'note' | 'withdraw' | 'reply' | 'addToList' | 'quote' | 'joinLate' | 'visit' | 'meet' | 'wait')
  | ('label' | 'block' | 'part' | 'invite' | 'tell' | 'hear' | 'setHops')
  | ('link' | 'backUp' | 'restore' | 'lose' | 'oldCopy' | 'update' | 'otherApp' | 'closeApp' | 'hang')
  | ('relayOff' | 'relayWiped' | 'relayOldCopy' | 'relayReplaced' | 'relayMoves')
  | ('relayFull' | 'relaySlow' | 'relayLies');

export const STEPS: Readonly<Record<StepName, Kind>> = {
  say: { needs: 'write', weight: 3, run: messages.say },
  post: { needs: 'write', weight: 3, args: { key, to: ['all', 'friends', 'family'] }, run: messages.post },
  note: { needs: 'write', args: { key }, run: messages.note },
  withdraw: { needs: 'write', weight: 2, args: { which }, run: messages.withdraw },
  reply: { needs: 'write', weight: 3, args: { which }, run: messages.reply },
  addToList: { needs: 'write', run: messages.addToList },
  quote: { needs: 'call', weight: 0, run: messages.quote, requires: 'targets' },
  joinLate: { needs: 'nothing', weight: 0, run: joinLate },

  visit: { needs: 'call', run: () => undefined },
  meet: { needs: 'nothing', run: (device, { stranger }) => (stranger ? meetStranger(device) : device.world.meet()) },
  wait: { needs: 'nothing', args: { days: [1, 10, 20, 40] }, run: ({ world }, { days = 1 }) => world.wait(days * DAY) },

  label: { needs: 'call', weight: 2, args: { whom }, run: trust.label },
  block: { needs: 'call', turn: 1, args: { whom }, run: trust.block },
  part: { needs: 'call', args: { whom }, run: trust.part },
  invite: { needs: 'call', turn: 1, run: trust.invite },
  tell: { needs: 'call', run: (device, step) => trust.narrow(device, 'tell', step) },
  hear: { needs: 'call', run: (device, step) => trust.narrow(device, 'hear', step) },
  setHops: { needs: 'call', args: { hops: [1, 2, 3] }, run: trust.setHops, excludes: ['pass'] },

  link: { needs: 'nothing', turn: 2, run: devices.link },
  backUp: { needs: 'call', run: devices.backUp },
  restore: { needs: 'nothing', turn: 3, weight: 4, run: devices.restore },
  lose: { needs: 'nothing', run: devices.lose },
  oldCopy: { needs: 'nothing', run: devices.oldCopy, isRare: true },
  update: { needs: 'nothing', args: { version: ['without', 'without', 'strict', 'whole'] }, run: devices.update },
  otherApp: { needs: 'node', weight: 2, args: { kiB: [80, 300, 600] }, run: devices.otherApp },
  closeApp: { needs: 'call', run: (device) => device.closeApp() },
  hang: { needs: 'nothing', weight: 0, run: devices.hang },

  relayOff: atRelay((relay) => (relay.isOn ? relay.kill() : relay.start())),
  relayWiped: atRelay((relay) => relay.wipe()),
  relayOldCopy: { ...atRelay((relay) => relay.returnToCopy()), isRare: true },
  relayReplaced: atRelay((relay) => relay.replace()),
  relayMoves: atRelay((relay) => relay.move()),
  relayFull: atRelay((relay) => relay.fill()),
  relaySlow: atRelay((relay) => relay.slowDown()),
  relayLies: { ...atRelay((relay, { lie = 'replay' }) => relay.tell(lie), { lie: LIES }), isRare: true },
};

export type CoreStepName =
  | ('farewell' | 'quit' | 'closeAtLine' | 'tick' | 'crashLoop' | 'deal' | 'misuse' | 'batch' | 'otherNetwork')
  | ('changeClosed' | 'outboxOff' | 'refusedInvite' | 'approve' | 'closeInUpload')
  | ('approveAndQuit' | 'script' | 'secondVerdict' | 'laterRefusal' | 'longAbsence' | 'stuck' | 'hearAll');

/** With the steps that only `--core` and `--outbox` draw. */
export const KINDS: Readonly<Record<Step['do'], Kind>> = {
  ...STEPS,
  farewell: { needs: 'call', run: farewell },
  quit: { needs: 'call', run: quit },
  closeAtLine: { needs: 'call', run: closeAtLine },
  tick: { needs: 'call', run: tick },
  crashLoop: { needs: 'nothing', run: crashLoop },
  deal: { needs: 'call', run: deal },
  misuse: { needs: 'call', run: misuse },
  batch: { needs: 'call', run: batch },
  otherNetwork: { needs: 'nothing', run: visitOtherNetwork },
  changeClosed: { needs: 'node', run: outbox.changeClosed },
  outboxOff: { needs: 'nothing', run: outbox.outboxOff },
  refusedInvite: { needs: 'nothing', run: outbox.refusedInvite },
  approve: { needs: 'call', run: outbox.approve },
  closeInUpload: { needs: 'call', run: outbox.closeInUpload },
  approveAndQuit: { needs: 'nothing', run: lone.approveAndQuit },
  script: { needs: 'nothing', run: lone.script },
  secondVerdict: { needs: 'nothing', run: lone.secondVerdict },
  laterRefusal: { needs: 'nothing', run: lone.laterRefusal },
  longAbsence: { needs: 'nothing', run: lone.longAbsence },
  stuck: { needs: 'nothing', run: lone.stuck },
  hearAll: { needs: 'nothing', run: lone.hearAll },
};
