/** Devices that hold nothing but a membership log of group protocol v3. Nobody verifies signatures here. */
import { createHash } from 'node:crypto';
import type { MemberRole } from '../../../../../src/extensions/groups/membership/membership-log.ts';
import { signed } from '../../../../../src/extensions/groups/keys/keyring.ts';
import { V3MembershipLog } from '../../../../../src/extensions/groups/membership/v3/v3-membership-log.ts';
import { RoleStatements } from '../../../../../src/extensions/groups/membership/v3/role-statements.ts';
import type { PeerId } from '../../../../../src/base/ids.ts';

const hashOf = (text: string): string => createHash('sha256').update(text).digest('hex');

export class Device {
  readonly name: string;
  readonly id: PeerId;
  readonly person: PeerId;
  log: V3MembershipLog;
  /** The number of its last message. Every device has all messages. */
  messages = 0;
  /** Whether some of those are app entries. */
  hasAppEntries = false;
  signatures = 0;
  readonly #all: Map<PeerId, Device>;
  readonly #creator: PeerId;

  constructor(name: string, inviter?: Device, isOwn = false) {
    [this.name, this.id] = [name, hashOf(name) as PeerId];
    this.person = isOwn ? inviter!.person : this.id;
    this.#all = (inviter === undefined ? new Map() : inviter.#all).set(this.id, this);
    this.#creator = inviter === undefined ? this.id : inviter.#creator;
    this.log = new V3MembershipLog(this.id, this.#creator);
    if (inviter === undefined) this.tick();
  }

  get statements(): readonly Uint8Array[] {
    return [...this.log.signed(false).values()];
  }

  get changes(): RoleStatements {
    return new RoleStatements(this.log);
  }

  /** The id of the succession that it follows. */
  get reign(): string {
    return this.log['roster'].result.permissions.terms.reign;
  }

  /** The names of the devices that are in. */
  get names(): readonly string[] {
    return [...this.#all.values()].flatMap(({ id, name }) => (this.log.isIn(id) ? name : [])).sort();
  }

  get roles(): Record<string, MemberRole> {
    const inside = [...this.#all.values()].filter(({ id }) => this.log.isIn(id));
    return Object.fromEntries(inside.map(({ id, name }) => [name, this.log.roles.roleOf(id)]));
  }

  sign(body: object): Uint8Array {
    this.signatures += 1;
    return signed(this.id, () => new Uint8Array(64), body);
  }

  say(bodies: Iterable<object>): void {
    for (const body of bodies) this.log.merge([this.sign(body)]);
  }

  /** @returns whether anything changed */
  hear(other: Device): boolean {
    return this.log.merge(other.statements.filter((one) => !this.log.has(this.log.idOf(one))));
  }

  restart(): void {
    const { statements } = this;
    this.log = new V3MembershipLog(this.id, this.#creator);
    this.log.merge(statements);
  }

  /** What a node does by itself. */
  tick(): void {
    const { log, id } = this;
    if (log.isKeyStale && log.mayRead(id)) this.say(log.rotateKey(this.#newSecret));
    this.say(
      log.introduce(
        { person: this.person, name: this.#all.get(this.person)!.name },
        () => new Uint8Array(32),
        (device) => this.#all.get(device)?.hasAppEntries === true,
      ),
    );
  }

  /** Lets a device in, which introduces itself. */
  admit(device: Device, isOwn = false): Device {
    this.say(this.log.admit(device.id, isOwn, device.name));
    device.hear(this);
    device.tick();
    this.hear(device);
    return device;
  }

  invite(name: string): Device {
    return this.admit(new Device(name, this));
  }

  link(name: string): Device {
    return this.admit(new Device(name, this, true), true);
  }

  remove(...devices: readonly Device[]): void {
    const last = devices.map(({ id, messages }) => [id, messages] as const);
    this.say(this.log.remove(new Map(last), this.#newSecret, []));
  }

  setRole({ id }: Device, role: MemberRole): void {
    this.say(this.changes.setRole([id], role, (device) => this.#all.get(device)?.messages ?? 0));
  }

  readonly #newSecret = (): string => hashOf(`${this.name} ${this.signatures}`);
}

/** Exchanges statements until nobody has anything new, or anything to sign. */
export function settle(...devices: readonly Device[]): void {
  for (let round = 0; round < 12; round += 1) {
    const state = (): string => devices.map(({ log }) => [...log.signed(false).keys()].sort()).join(' ');
    const before = state();
    for (const one of devices) {
      for (const other of devices) if (other !== one) one.hear(other);
      one.tick();
    }
    if (state() === before) return;
  }
  throw new Error('The devices go on signing.');
}
