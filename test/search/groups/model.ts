/**
 * What the people of a history did, and what follows from it by the promises of the docs: who may read what, and who
 * has to be in which group. It knows nothing of keys, statements or keepers.
 *
 * An epoch ends when all devices have met, and agree. Two things that happen in one epoch may be concurrent. So the
 * model promises nothing of an act if a removal in the same epoch could have overruled it.
 */
import type { Attachment } from '../../../src/extensions/groups/files/attachment.ts';
import type { GroupShell } from '../../../src/extensions/groups/core/group-shell.ts';
import type { Message } from '../../../src/extensions/groups/group-types.ts';
import type { Backup } from '../../../src/extensions/devices/backup/backup.ts';
import type { NodeEvent } from '../../../src/network/peers/node-events.ts';
import { TraceHash } from '../../../src/tools/sim/trace-hash.ts';
import type { Device, Open } from './device.ts';
import { GossipModel } from './gossip-model.ts';
import { RolesModel } from './roles-model.ts';
import type { World } from './world.ts';

/** What people send. The text is a token, such as `said#17;`, by which the model finds it anywhere. */
export interface Data {
  readonly text: string;
  readonly photo?: Attachment;
}

export interface Violation {
  readonly checker: string;
  readonly text: string;
}

/** Something that a device did in a group. */
export interface Act {
  readonly by: Device;
  readonly groupModel: GroupModel;
  readonly step: number;
  readonly epoch: number;
  outcome: 'done' | 'refused' | 'unknown';
  /** Its author has been the owner or an admin since an earlier epoch, and so depends on no inviter. */
  isByOfficer?: boolean;
}

/** A link to a group. */
export interface Invitation {
  readonly link: string;
  readonly by: Device;
  readonly name: string;
  readonly groupModel: GroupModel;
  readonly places: number;
  readonly users: Set<Device>;
  isTakenBack: boolean;
}

export interface BackupFile {
  readonly by: Device;
  readonly backup: Backup;
  /** As `me.backups` has it. */
  readonly id: string | undefined;
  /** Its revocations, one for each group. */
  readonly revoked: Act[];
  isUsed?: true;
}

/** `by` accepted a link. */
export interface Admission extends Act {
  readonly inviter: Device;
}

/** A removal or a leave, after which a person or one device is out. */
export interface Bar extends Act {
  readonly kind: 'remove' | 'leave' | 'lose' | 'revoke';
  readonly person: string;
  /** `undefined`: all devices of the person, also future ones. */
  readonly device: Device | undefined;
  /** The devices that `by` saw go. */
  readonly listed: readonly Device[];
  /** It is the first change of this person's membership, so whoever sees them go has heard of this very act. */
  isFirst: boolean;
  isLifted: boolean;
}

/** Whatever may overrule acts of a person or of a device: a removal, a leave, an old copy, a lost disk. */
interface Cut {
  readonly hits: (device: Device) => boolean;
  /** `undefined`: in all groups. */
  readonly groupModel: GroupModel | undefined;
  /** The device that did it, whose own acts stand. */
  readonly by: Device | undefined;
  readonly step: number;
  readonly epoch: number;
}

export interface Said extends Act {
  readonly kind: 'message' | 'edit' | 'passing' | 'status' | 'item';
  readonly token: string;
  readonly atMs: number;
  /** The author's name for the group. */
  readonly name: string;
  /** Its author's device showed that it was a reader. */
  readonly isByReader: boolean;
  /** Its author's device spoke protocol v3 in the group. */
  readonly hasRoles: boolean;
  /** The bars that its author had heard of. */
  readonly bars: readonly Bar[];
  /** The removals of its author that all other devices in the group had heard of. */
  readonly heardByAll: readonly Bar[];
  /** Its author has been a member since an earlier epoch. */
  readonly isByKnownMember: boolean;
  /** The devices that its author took for members. */
  readonly listed: readonly Device[];
  /** The messages that its author had. */
  readonly after: readonly Said[];
  /** Of an edit, the message. */
  original?: Said;
  takenBack?: Act;
  /** Of a change of a document, the document's name. */
  document?: string;
  /** The step since which the key that sealed it was in use. */
  keySince?: number;
  photo?: { readonly attachment: Attachment; readonly bytes: Buffer };
  /** The keepers of which its author was told that they have all, and the step at which that was. */
  readonly keptAt: Map<Device, number>;
}

/** A group, whatever each device calls it. */
export class GroupModel {
  readonly founder: string;
  readonly names = new Set<string>();
  readonly admissions: Admission[] = [];
  readonly bars: Bar[] = [];
  /** The calls of `upgrade`. */
  readonly upgrades: Act[] = [];
  /** `person/name` of each private group that its owner brought along with `as`. */
  readonly brought = new Set<string>();
  /** People of whom a device was removed with `revoke`. */
  readonly revoked = new Set<string>();
  /** People who muted somebody here. */
  readonly muters = new Set<string>();
  /** For each person, the messages that some device of theirs has marked as read. */
  readonly marked = new Map<string, Set<Said>>();
  /** The calls of `leave` after which no member remained. */
  readonly lastLeaves: Act[] = [];
  /** The epochs whose acts may count under one owner, and not under another. */
  readonly contestedEpochs = new Set<number>();
  /** The last epoch at whose end some members could not meet. */
  splitEpoch = -1;
  /** The step at which each device last called `leave`. */
  readonly leftAt = new Map<Device, number>();
  /** Devices that have left or were removed, and have not come back by a link. */
  readonly leavers = new Set<Device>();

  constructor(founder: string) {
    this.founder = founder;
  }

  /** Its last member has left, so nobody can tell those who are out and do not know it. */
  get isAbandoned(): boolean {
    return this.lastLeaves.length > 0;
  }

  /**
   * Whether the last member left before an act, and accepted a link in its epoch or later. That device brings its
   * goodbye along, which nobody had received. The goodbye revokes all that the user's other devices have done since.
   */
  hasLateGoodbye({ step, epoch }: Act): boolean {
    return this.lastLeaves.some(
      (leave) =>
        leave.step < step &&
        this.admissions.some((one) => one.by === leave.by && one.step > leave.step && one.epoch >= epoch),
    );
  }

  admissionsOf(person: string): readonly Admission[] {
    return this.admissions.filter(({ by, outcome }) => by.person === person && outcome !== 'refused');
  }

  wasOpenTo(person: string): boolean {
    return person === this.founder || this.admissionsOf(person).length > 0;
  }
}

/** What one device has shown of one group. */
export class Memory {
  /** The step at which it first was a member. */
  memberSince = Infinity;
  readonly listed = new Set<Device>();
  readonly shown = new Set<Said>();
  /** Messages that it showed, and then hid since they were taken back, each with the time at which it did. */
  readonly hidden = new Map<Said, number>();
  readonly marked = new Set<Said>();
  /** How it last was, for when the group is closed. */
  last: Pick<Open, 'name' | 'isMember' | 'listed'> | undefined;
}

const TOKEN = 'said#';

export class Model {
  step = 0;
  epoch = 0;
  /** The step that ended the last epoch. */
  epochBegan = 0;
  violation: Violation | undefined;
  readonly trace = new TraceHash();
  /** What happened, for somebody who looks into one history. */
  lines: string[] | undefined;
  readonly said = new Map<string, Said>();
  /** People with a device that lost its siblings: by another link, a failed one, or a copy from before the first. */
  readonly relinked = new Set<string>();
  readonly groupModels = new Map<string, GroupModel>();
  readonly gossip: GossipModel = new GossipModel(this);
  readonly roles: RolesModel = new RolesModel(this);
  /** The secrets that nodes have made, by the start of their SHA-256 in hex. */
  readonly secrets = new Map<string, Buffer>();
  /** What devices got to see since the checkers last ran. */
  readonly reads: { readonly device: Device; readonly said: Said; readonly where: string }[] = [];
  /** For each device, the steps whose effects an old copy of its directory has undone. */
  readonly #undone = new Map<Device, (readonly [from: number, to: number])[]>();
  readonly #cuts: Cut[] = [];
  /** The step at which each key first sealed something. */
  readonly #keys = new Map<number, number>();
  #lastSaid: Said | undefined;
  readonly #memories = new Map<Device, Map<GroupModel, Memory>>();
  readonly world: World;
  /** Runs the checkers that have to hold at any time. */
  checkNow: () => void = () => undefined;

  constructor(world: World) {
    this.world = world;
  }

  log(line: string): void {
    this.lines?.push(`  ${(this.world.nowMs / 1_000).toFixed(2)} s  ${line}`);
  }

  minds(checker: string): boolean {
    return !this.world.ignored.has(checker);
  }

  broke(checker: string, text: string): void {
    if (this.minds(checker)) this.violation ??= { checker, text };
  }

  // What happens.

  act(by: Device, groupModel: GroupModel): Act {
    return { by, groupModel, step: this.step, epoch: this.epoch, outcome: 'unknown' };
  }

  say(open: Open, kind: Said['kind'], number: number): Said {
    this.look([open]);
    const { device, groupModel, name, group } = open;
    const said: Said = {
      ...this.act(device, groupModel),
      kind,
      token: tokenOf(number),
      atMs: this.world.nowMs,
      name,
      hasRoles: open.hasRoles,
      isByReader: group.people.some(({ me, role }) => me && role === 'reader'),
      bars: groupModel.bars.filter((bar) => this.hasHeard(open, bar)),
      heardByAll: groupModel.bars.filter((bar) => bar.listed.includes(device) && this.#haveAllHeard(bar)),
      isByKnownMember: this.memoryOf(open).memberSince < this.epochBegan,
      after: group.history.flatMap((message) => this.messageOf(message) ?? []),
      listed: open.listed,
      keptAt: new Map(),
    };
    this.said.set(said.token, (this.#lastSaid = said));
    return said;
  }

  /** @param whom a person, or one device */
  cut(whom: string | Device, groupModel?: GroupModel, by?: Device): void {
    const hits = (device: Device): boolean => device === whom || device.person === whom;
    this.#cuts.push({ hits, groupModel, by, step: this.step, epoch: this.epoch });
  }

  bar(act: Act, kind: Bar['kind'], whom: string | Device, listed: readonly Device[]): Bar {
    const [person, device] = typeof whom === 'string' ? [whom, undefined] : [whom.person, whom];
    const { groupModel } = act;
    const places = groupModel.admissionsOf(person).length + Number(groupModel.founder === person);
    const isFirst = places === 1 && !groupModel.bars.some((other) => other.person === person);
    const bar = { ...act, kind, person, device, listed, isFirst, isLifted: false };
    groupModel.bars.push(bar);
    return bar;
  }

  /** A device starts from the copy that was made at this step. */
  putBack(device: Device, step: number): void {
    this.#undone.set(device, [...(this.#undone.get(device) ?? []), [step, this.step]]);
    this.forgets(device, step);
    this.#memories.delete(device);
  }

  /** A device loses what it has learned since this step. A goodbye is lost with the only member who took it. */
  forgets(device: Device, step: number): void {
    this.cut(device);
    this.gossip.forget(device);
    for (const [groupModel, { last }] of this.memoriesOf(device))
      for (const bar of groupModel.bars.filter((one) => one.kind === 'leave' && one.step > step)) {
        const knows = (seen: Memory['last']): boolean =>
          seen?.isMember === true && !bar.listed.some((one) => seen.listed.includes(one));
        const others = this.world.devices.filter((one) => one !== device && !one.isGone);
        bar.isLifted ||= knows(last) && !others.some((one) => knows(this.memoriesOf(one).get(groupModel)?.last));
      }
  }

  // What devices show.

  /** @param shell has a topic of its own after an upgrade */
  roomOf(shell: GroupShell, { device, name }: Pick<Open, 'device' | 'name'>): GroupModel {
    const topic = [...this.groupModels.keys()].find(
      (one) => one === shell.name || shell.succeeds({ name: one, rules: 2 } as GroupShell),
    );
    const groupModel = this.groupModels.get(topic ?? shell.name) ?? new GroupModel(device.person);
    this.groupModels.set(topic ?? shell.name, groupModel);
    groupModel.names.add(`${device.person}/${name}`);
    return groupModel;
  }

  memoriesOf(device: Device): Map<GroupModel, Memory> {
    return this.#memories.get(device) ?? this.#memories.set(device, new Map()).get(device)!;
  }

  memoryOf({ device, groupModel }: Pick<Open, 'device' | 'groupModel'>): Memory {
    const memories = this.memoriesOf(device);
    return memories.get(groupModel) ?? memories.set(groupModel, new Memory()).get(groupModel)!;
  }

  /** The message behind an entry of a history, which may be edited. */
  messageOf({ data }: Message<Data>): Said | undefined {
    const said = this.said.get(data.text);
    return said?.original ?? said;
  }

  follow(open: Open): void {
    const { device, group, name } = open;
    this.look([open]);
    group.messages$.subscribe(({ data }) => this.read(device, data.text, 'messages$'));
    group.history$.subscribe(({ length }) => this.emitted(device, 'history$', length));
    group.keepers$.subscribe(({ length }) => this.emitted(device, 'keepers$', length));
    group.people$.subscribe((people) => {
      if (!people.some(({ me }) => me)) this.memoryOf(open).memberSince = Infinity;
      for (const { status } of people) if (typeof status === 'string') this.read(device, status, 'a status');
    });
    group.events$.subscribe((event) => {
      this.log(`${device.label} in "${name}": ${event.name}, ${event.reason}`);
      // Two devices of the owner can hand over at once, or one can while the other removes it.
      const isRival = open.group.proposals.length > 0;
      if (isRival && (event.name === 'two-faced' || !this.roles.isContested(open.groupModel)))
        this.roles.contest(open.groupModel);
      const isFalse =
        (event.name === 'two-faced' && this.#undone.size === 0 && !isRival) ||
        (event.name === 'stopped' && !device.disk.isFull) ||
        ['bad-file', 'invalid', 'too-large'].includes(event.name);
      if (isFalse) this.broke('no-false-alarm', `${device.label} says ${event.name}: ${event.reason}`);
    });
  }

  nodeEvent(device: Device, event: NodeEvent): void {
    const peer = 'peer' in event && event.peer !== undefined ? this.world.find(event.peer) : undefined;
    this.trace.addName(event.type);
    this.emitted(device, 'events$', peer?.index ?? 0);
    if (event.type === 'link-up' && peer !== undefined) device.met.add(peer);
    if (event.type === 'invite-failed') {
      device.failedInvites += 1;
      this.log(`${device.label}: ${event.type} ${event.error.code}`);
    }
    if (event.type.startsWith('link-')) this.log(`${device.label}: ${event.type} ${peer?.label}`);
    if (event.type === 'damaged' && event.error.code !== 'HEARSAY_STORE_FAILED')
      this.broke('no-false-alarm', `${device.label} says damaged: ${event.error.message}`);
    if (event.type === 'stopped' && !device.disk.isFull)
      this.broke('no-crash', `the agent ${event.agent} of ${device.label} stopped: ${event.error.message}`);
  }

  emitted(device: Device, stream: string, value: number): void {
    this.trace.addName(stream);
    this.trace.add(this.world.nowMs);
    this.trace.add(64 * value + device.index);
  }

  read(device: Device, token: string, where: string): void {
    const said = this.said.get(token);
    if (said === undefined) this.broke('genuine', `${device.label} shows ${token}, which nobody wrote`);
    else this.reads.push({ device, said, where });
  }

  /** Finds the texts in a value that goes to a disk. */
  stored(device: Device, value: Uint8Array): void {
    const bytes = Buffer.from(value.buffer, value.byteOffset, value.length);
    this.trace.add(value.length);
    for (let at = bytes.indexOf(TOKEN); at >= 0; at = bytes.indexOf(TOKEN, at + 1))
      this.read(device, bytes.toString('latin1', at, bytes.indexOf(';', at) + 1), 'its disk');
  }

  /** Notes under which key a message goes to the whole group. Such a plaintext begins with its author's id. */
  sealed(key: number, plaintext: Uint8Array): void {
    if (!this.#keys.has(key)) this.#keys.set(key, this.step);
    const said = this.#lastSaid;
    if (said?.step !== this.step || said.kind !== 'message') return;
    const bytes = Buffer.from(plaintext.buffer, plaintext.byteOffset, plaintext.length);
    if (bytes.toString('hex', 0, 32) === said.by.id && bytes.includes(said.token)) said.keySince = this.#keys.get(key)!;
  }

  look(opens: readonly Open[] = this.world.opens): void {
    for (const open of opens) {
      const { device, group, name, isMember, listed } = open;
      const memory = this.memoryOf(open);
      memory.last = { name, isMember, listed };
      memory.memberSince = isMember ? Math.min(memory.memberSince, this.step) : Infinity;
      for (const one of listed) memory.listed.add(one);
      for (const message of group.history) {
        const said = this.said.get(message.data.text);
        if (said === undefined || !memory.shown.has(said)) this.read(device, message.data.text, 'history');
        if (said === undefined) continue;
        memory.shown.add(said);
        // Leaving deletes a device's files, so it cannot upload them after it returns.
        if (said.by !== device || (open.groupModel.leftAt.get(device) ?? -1) > said.step) continue;
        for (const { id, hasAll, notKept = [] } of group.keepers) {
          const keeper = this.world.find(id)!;
          if (hasAll && !notKept.some(({ file }) => file === said.photo?.attachment.file))
            said.keptAt.set(keeper, said.keptAt.get(keeper) ?? this.step);
        }
      }
    }
  }

  // What follows.

  /**
   * Whether nothing that the model knows of can have overruled or undone an act.
   * @param outlivesAuthor no later removal of its author overrules it
   */
  stands(act: Act, outlivesAuthor: boolean = false): boolean {
    const { by, groupModel, step, epoch, outcome, isByOfficer } = act;
    if (outcome !== 'done' || this.#undone.get(by)?.some(([from, to]) => from < step && step < to)) return false;
    if (groupModel.hasLateGoodbye(act)) return false;
    const line = [...this.lineOf(by, groupModel)].filter(({ person }) => isByOfficer !== true || person === by.person);
    const isNewcomer = groupModel.admissions.some((one) => one.epoch === epoch && line.includes(one.by));
    if (groupModel.contestedEpochs.has(epoch) || this.roles.mayOverrule(act, isNewcomer)) return false;
    const cuts = this.#cuts.filter((cut) => !outlivesAuthor || cut.by === undefined || cut.step < step);
    return !cuts.some(
      (cut) =>
        cut.epoch === epoch && (cut.groupModel ?? groupModel) === groupModel && cut.by !== by && line.some(cut.hits),
    );
  }

  /** Whether anything may have put this device out, from an epoch on. Without a group: out of any group. */
  wasCut(device: Device, groupModel?: GroupModel, fromEpoch: number = 0): boolean {
    const isThere = (cut: Cut): boolean => groupModel === undefined || (cut.groupModel ?? groupModel) === groupModel;
    return this.#cuts.some((cut) => cut.epoch >= fromEpoch && isThere(cut) && cut.hits(device));
  }

  /** Whether somebody else may have put this device out of any group, without its knowing. */
  mayBeOut(device: Device): boolean {
    const line = [...this.groupModels.values()].flatMap((groupModel) => [...this.lineOf(device, groupModel)]);
    return this.#cuts.some((cut) => cut.epoch === this.epoch && cut.by !== device && [device, ...line].some(cut.hits));
  }

  /** Whether the author of an act may have lacked earlier epochs, such as a device on an old copy or from a backup. */
  isBehind({ by, groupModel, epoch }: Pick<Act, 'by' | 'groupModel' | 'epoch'>): boolean {
    const losses = this.#cuts.filter((cut) => cut.epoch === epoch && cut.by === undefined);
    return (
      losses.length > 0 && [...this.lineOf(by, groupModel)].some((device) => losses.some(({ hits }) => hits(device)))
    );
  }

  /** The removals and leaves that may have hit a group. */
  removalsIn(groupModel: GroupModel): readonly Pick<Act, 'by' | 'groupModel' | 'epoch'>[] {
    return this.#cuts.flatMap(({ by, epoch, groupModel: where = groupModel }) =>
      by && where === groupModel ? { by, groupModel, epoch } : [],
    );
  }

  wasPutBack(device: Device): boolean {
    return this.#undone.has(device);
  }

  /** Whether a bar holds against this device now. */
  keepsOut(bar: Bar, device: Device): boolean {
    if (device.person !== bar.person || (bar.device ?? device) !== device || bar.isLifted) return false;
    if (bar.groupModel.admissionsOf(bar.person).some(({ step }) => step > bar.step)) return false;
    // Only the owner can remove an admin.
    if (bar.kind === 'remove' && this.roles.mayOverrule(bar, false, [bar.person])) return false;
    return this.stands(bar, this.world.strict.has('removal-undone') && bar.kind === 'remove');
  }

  hasHeard(open: Open, bar: Bar): boolean {
    if (bar.outcome !== 'done') return false;
    const memory = this.memoryOf(open);
    if (bar.by === open.device) return true;
    // One that was there when the epoch ended, and still knows what it knew then.
    if (bar.epoch < this.epoch && memory.memberSince < this.epochBegan && open.isMember) return true;
    const { listed } = open;
    return bar.isFirst && bar.listed.every((one) => memory.listed.has(one) && !listed.includes(one));
  }

  #haveAllHeard({ groupModel, listed, isFirst }: Bar): boolean {
    const others = this.world.users.filter((one) => !listed.includes(one) && groupModel.wasOpenTo(one.person));
    const hasHeard = (memory: Memory | undefined): boolean =>
      memory !== undefined && listed.every((one) => memory.listed.has(one) && !memory.last!.listed.includes(one));
    return isFirst && others.every((one) => hasHeard(this.memoriesOf(one).get(groupModel)));
  }

  endEpoch(): void {
    this.roles.carryContestsOver();
    this.epoch += 1;
    this.epochBegan = this.step;
  }

  /** The groups in which a text belongs: its own, and those that took the place of a private one. */
  groupModelsFor(said: Said): readonly GroupModel[] {
    const { person } = said.by;
    if (said.groupModel.founder !== person) return [said.groupModel];
    const names = [...said.groupModel.names].filter((name) => name.startsWith(`${person}/`));
    const isOwn = (groupModel: GroupModel): boolean =>
      groupModel.founder === person &&
      names.some((name) => groupModel.names.has(name)) &&
      !groupModel.admissions.some(
        ({ by, epoch, outcome }) => by.person !== person && epoch < said.epoch && outcome === 'done',
      );
    // A status belongs to the app's group object, which stays when a friend's group takes the place of an empty one.
    const isHeir = (groupModel: GroupModel): boolean =>
      names.some((name) => (said.kind === 'status' ? groupModel.names : groupModel.brought).has(name)) ||
      isOwn(groupModel);
    return [
      said.groupModel,
      ...[...this.groupModels.values()].filter((groupModel) => groupModel !== said.groupModel && isHeir(groupModel)),
    ];
  }

  /** The devices on whose word this one is in a group, and itself. */
  lineOf(device: Device, groupModel: GroupModel): ReadonlySet<Device> {
    const line = new Set([device]);
    for (const one of line) {
      if (one.parent !== undefined) line.add(one.parent);
      for (const { by, inviter } of groupModel.admissionsOf(one.person)) line.add(by).add(inviter);
    }
    return line;
  }
}

export function tokenOf(number: number): string {
  return `${TOKEN}${number};`;
}
