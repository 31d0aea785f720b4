/** The devices of one history, the network between them, and the clock. */
import { HearsayError } from '../../../src/base/errors.ts';
import { mix32 } from '../../../src/base/random.ts';
import { LinkNetwork } from '../../../src/tools/sim/apps/simulated-links.ts';
import type { AppKind } from './apps.ts';
import { Device, Killed, type Open, type Traits } from './device.ts';
import type { ExemptionName } from './exemptions.ts';
import { machine } from '../machine/machine.ts';
import { Model, type BackupFile, type Invitation } from './model.ts';
import { beginsWithV2, hasRoles } from './steps/roles.ts';

export const SECOND = 1_000;
export const MINUTE = 60 * SECOND;
export const HOUR = 60 * MINUTE;
export const DAY = 24 * HOUR;

/** `unknown`: the call may or may not have had its effect. */
export type Outcome<T> =
  { readonly is: 'done'; readonly value: T } | { readonly is: 'refused' | 'unknown'; readonly code: string };

/** After these errors, the caller cannot tell how far a call came. */
const UNKNOWN = new Set(['HEARSAY_STORE_FAILED', 'HEARSAY_TIMEOUT', 'HEARSAY_UNREACHABLE', 'HEARSAY_CLOSED']);
/** No call may fail with these. */
const BUGS = new Set(['HEARSAY_INVARIANT', 'HEARSAY_AGENT_FAILED', 'HEARSAY_STORE_DAMAGED', 'HEARSAY_ALREADY_RUNNING']);

export class World {
  readonly seed: number;
  readonly devices: Device[] = [];
  readonly model: Model = new Model(this);
  readonly wires: LinkNetwork;
  /** How often each member of the API was used, and each kind of step ran. */
  readonly counts = new Map<string, number>();
  /** The members of the API, as the running objects have them. */
  readonly members = new Set<string>();
  /** Names of the exemptions that do not apply in this run. */
  readonly strict: ReadonlySet<ExemptionName>;
  /** The checkers that do not count in this run. */
  readonly ignored: ReadonlySet<string>;
  /** Links and backups that people have made, by their numbers. */
  readonly invitations = new Map<number, Invitation>();
  readonly backups = new Map<number, BackupFile>();
  /** The form in which devices run the app under `withGossip`, if they do. */
  app: AppKind | undefined;
  /** While it is set, members reach keepers, and each other only for a step that needs two of them. */
  isApart = false;
  #meeting: readonly Device[] = [];

  constructor(seed: number, strict: readonly ExemptionName[], ignored: readonly string[]) {
    [this.seed, this.strict, this.ignored] = [seed, new Set(strict), new Set(ignored)];
    machine.reset(seed, (error) => this.model.broke('no-crash', `an error that nobody catches: ${textOf(error)}`));
    machine.onSeal = (key, plaintext) => this.model.sealed(key, plaintext);
    // On a grid of 20 ms, so that there are few moments to visit.
    const latency = (a: number, b: number): number =>
      20 * (1 + (mix32(seed + 64 * Math.min(a, b) + Math.max(a, b)) % 4));
    this.wires = new LinkNetwork(machine.time, latency);
    this.wires.isCut = (a, b) => !this.connects(this.devices[a]!, this.devices[b]!);
  }

  /** The version under which its groups are created. */
  get protocol(): 2 | 3 {
    return this.hasRoles && !beginsWithV2(this.seed) ? 3 : 2;
  }

  /** Whether its groups have protocol v3, from the start or by an upgrade. */
  get hasRoles(): boolean {
    return hasRoles(this.seed);
  }

  get nowMs(): number {
    return machine.time.nowMs;
  }

  /** The devices of people who take part in groups, and that can still start. */
  get users(): readonly Device[] {
    return this.devices.filter(({ traits, isGone }) => traits.isKeeper !== true && !isGone);
  }

  get namedKeepers(): readonly Device[] {
    return this.devices.filter(({ traits }) => traits.isForAnybody === true);
  }

  get running(): readonly Device[] {
    return this.devices.filter(({ node }) => node !== undefined);
  }

  get opens(): readonly Open[] {
    return this.devices.flatMap(({ open }) => [...open.values()]);
  }

  find(labelOrId: string): Device | undefined {
    return this.devices.find(({ label, id }) => label === labelOrId || id === labelOrId);
  }

  add(label: string, traits: Traits = {}): Device {
    const device = new Device(this, label, traits);
    this.devices.push(device);
    return device;
  }

  count(name: string): void {
    this.counts.set(name, (this.counts.get(name) ?? 0) + 1);
  }

  /** The same object, but each use of a member is counted. @param parts members that are objects of the API, too */
  counted<T extends object>(kind: string, object: T, parts: Readonly<Record<string, string>> = {}): T {
    if (!this.members.has(kind)) for (const name of [kind, ...membersOf(kind, object)]) this.members.add(name);
    return new Proxy(Object.create(null) as T, {
      get: (_, key) => {
        const value: unknown = Reflect.get(object, key);
        if (typeof key === 'symbol' || key === 'then') return value;
        this.count(`${kind}.${key}`);
        if (key in parts) return this.counted(parts[key]!, value as object);
        return typeof value === 'function' ? (value.bind(object) as unknown) : value;
      },
    });
  }

  /** Makes a call of the API, and checks that it ends, and fails only with a clear error. */
  async try<T>(device: Device, call: () => T | Promise<T>): Promise<Outcome<T>> {
    return this.outcomeOf(device, () => device.call((async () => call())()));
  }

  /** The same for work that lets the time pass itself. */
  async outcomeOf<T>(device: Device, work: () => Promise<T>): Promise<Outcome<T>> {
    try {
      return { is: 'done', value: await work() };
    } catch (error) {
      if (error instanceof Killed) return { is: 'unknown', code: 'killed' };
      const { code = 'no code', field } = error instanceof HearsayError ? error : {};
      this.model.log(`${device.label}: ${code}`);
      if (field === 'until') this.model.broke('calls-end', `a call at ${device.label} did not end within ten minutes`);
      else if (!(error instanceof HearsayError) || BUGS.has(code))
        this.model.broke('clear-errors', `a call at ${device.label} failed with ${textOf(error)}`);
      else if (code === 'HEARSAY_STORE_FAILED' && !device.disk.isFull)
        this.model.broke('clear-errors', `${device.label} has room, and says: ${error.message}`);
      return { is: UNKNOWN.has(code) ? 'unknown' : 'refused', code };
    }
  }

  /** Starts a device that is off. @returns whether it runs */
  async wake(device: Device): Promise<boolean> {
    if (device.node !== undefined || device.isGone) return !device.isGone;
    const outcome = await this.outcomeOf(device, () => device.start());
    if (outcome.is !== 'done' && outcome.code !== 'killed' && !device.disk.isFull)
      this.model.broke('starts-again', `${device.label} does not start: ${outcome.code}`);
    return device.node !== undefined;
  }

  async stop(device: Device): Promise<void> {
    await this.outcomeOf(device, () => device.stop());
    device.kill();
  }

  connects(a: Device, b: Device): boolean {
    if (this.#meeting.includes(a) && this.#meeting.includes(b)) return true;
    if (a.traits.isKeeper === true || b.traits.isKeeper === true) return a.island >= 0 && b.island >= 0;
    return !this.isApart && a.island === b.island && a.island >= 0;
  }

  /** Call it after a change of islands: it breaks the links that cross them, and lets everybody dial anew. */
  rewire(): void {
    for (const a of this.running)
      for (const b of this.running) if (a !== b && !this.connects(a, b)) a.links!.breakLink(b.id, 0);
    for (const { links } of this.running) links!.comeBack();
  }

  /** Lets two devices reach each other for a while, wherever they are. */
  async meet<T>(a: Device, b: Device, work: () => Promise<T>): Promise<T> {
    if (this.connects(a, b)) return work();
    this.#meeting = [a, b];
    try {
      return await work();
    } finally {
      await machine.time.pass(SECOND);
      this.#meeting = [];
      this.rewire();
    }
  }

  /** Lets time pass. Then the apps open their new groups, and the model looks at them. */
  async pass(ms: number): Promise<void> {
    await machine.time.pass(ms);
    for (const device of this.running) await this.outcomeOf(device, () => device.openAll());
    this.model.look();
  }

  /** Moves the clock at once, as if all computers had slept. */
  async jump(ms: number): Promise<void> {
    await machine.time.pass(0);
    machine.time.jump(ms);
    this.rewire();
    await this.pass(SECOND / 2);
  }
}

function membersOf(kind: string, object: object): readonly string[] {
  const prototype = Object.getPrototypeOf(object) as object;
  const names = [object, ...(prototype === Object.prototype ? [] : [prototype])].flatMap(Object.getOwnPropertyNames);
  return names.filter((name) => name !== 'constructor').map((name) => `${kind}.${name}`);
}

function textOf(error: unknown): string {
  const { stack, cause } = (error ?? {}) as Partial<Error>;
  const text = (stack ?? String(error)).split('\n', 4).join(' ').replaceAll(/\s+/g, ' ');
  return cause === undefined ? text : `${text}, because of ${textOf(cause)}`;
}
