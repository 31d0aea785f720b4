/** The model of the app under `withGossip`: who was whose friend, and who may and must therefore hear a tip. */
import type { HearsayNode } from '../../../src/full/hearsay-node.ts';
import type { AppStatus } from '../../../src/extensions/status/app-status.ts';
import type { GossipConfig } from '../../../src/wrapper/config.ts';
import { hasHandlers, HOPS, type Tips } from './apps.ts';
import type { Device } from './device.ts';
import { FIRST_PAGE_SEED, PAGED } from './forms.ts';
import type { Model } from './model.ts';

export interface Tip {
  readonly by: Device;
  readonly text: string;
  readonly atMs: number;
  readonly hops: number;
  /** Whom its author had added when it was published, or has added since. */
  readonly targets: Set<Device>;
  /** Friends since an earlier epoch, for as long as nothing disturbs the friendship. */
  readonly owed: Set<Device>;
  /** The people whom its author barred when it was published. Only a third device may bring it to them. */
  withheld: readonly string[];
  isDone: boolean;
  isRefused: boolean;
}

/** All that a device has ever had, since a tip may wait for long. */
class Past {
  readonly targets = new Set<Device>();
  /** The epoch in which the friendship with each device last changed. */
  readonly changed = new Map<Device, number>();
  readonly configs: Partial<GossipConfig>[] = [];
  readonly blocked = new Set<Device>();
  hops = HOPS;
  /** The epoch in which the app was last changed, stopped or put back. */
  disturbed = -1;

  allowed(side: 'hear' | 'tell', whom: GossipConfig['hear']): boolean {
    // A label names some of the targets.
    return this.configs.some((config) => (typeof config[side] === 'object' ? 'targets' : config[side]) === whom);
  }
}

/** A change of the config that a device has confirmed. */
interface Choice {
  readonly by: Device;
  readonly fields: readonly string[];
  /** The devices of that time, and whether a backup of `by` lacks it. */
  readonly devices: readonly Device[];
  readonly isAfterBackup: boolean;
}

const CONFIG = '/x/~/gossip/config';

export class GossipModel {
  readonly tips = new Map<string, Tip>();
  /** Of the rumor that was published last. */
  lastId: string | undefined;
  readonly #model: Model;
  /** People who have blocked or unblocked somebody. */
  readonly #blockers = new Set<string>();
  /** Every change of the config that a person has asked for. */
  readonly #wishes = new Map<string, readonly Partial<GossipConfig>[]>();
  readonly #choices: Choice[] = [];
  /** Each as "person/other person". */
  readonly #wanted = new Set<string>();
  readonly #pasts = new Map<Device, Past>();

  constructor(model: Model) {
    this.#model = model;
  }

  /** A person adds another, or makes or uses an invite for a friendship with them. */
  wants({ person }: Device, other: Device): void {
    this.#wanted.add(`${person}/${other.person}`);
  }

  #expectWanted(device: Device, other: Device): void {
    const { person } = device;
    // A group's invite makes friends in the previous release, and a person's devices share their friends.
    const isEarlier = this.#model.world.devices.some((one) => one.person === person && one.traits.isEarlier === true);
    if (other.person !== person && !isEarlier && !this.#wanted.has(`${person}/${other.person}`))
      this.#model.broke('no-unasked-friend', `${device.label} has added ${other.label}, and nobody asked for that`);
  }

  follow(device: Device, { pals }: HearsayNode): void {
    const past = this.#pastOf(device);
    pals.changes$.subscribe({
      next: ({ type, peer }) => {
        const other = this.#model.world.find(peer);
        if (other === undefined) return;
        // Each start repeats what is there.
        if (type === 'part' || type === 'away' || (type === 'meet' && !past.targets.has(other)))
          past.changed.set(other, this.#model.epoch);
        if (type === 'meet') past.targets.add(other);
        if (type === 'meet') this.#expectWanted(device, other);
        for (const tip of this.tips.values()) {
          if (tip.by === device && type === 'meet') tip.targets.add(other);
          if (type === 'part' && (tip.by === device || tip.by === other))
            tip.owed.delete(tip.by === device ? other : device);
        }
      },
      error: () => undefined,
    });
  }

  followApp(device: Device, app: Tips['app']): void {
    const model = this.#model;
    app.config$.subscribe((config) => {
      const past = this.#pastOf(device);
      const last = past.configs.at(-1);
      if (last === undefined) this.#expectInherited(device, config);
      // Another device of the person may have changed it.
      else if (JSON.stringify(last) !== JSON.stringify(config)) this.forget(device);
      past.hops = config.hops;
      past.configs.push(config);
    });
    app.published$.subscribe(({ id }) => (this.lastId = id));
    app.changed$.subscribe(() => model.emitted(device, 'changed$', 0));
    app.received$.subscribe(({ src, by, person, data }) => {
      if (person !== undefined && model.world.find(person)?.person !== model.world.find(by!)?.person)
        model.broke('gossip-audience', `${device.label} takes a message for that of another person`);
      model.emitted(device, 'received$', 0);
      const tip = this.tips.get(data as string);
      if (tip?.by.id === src && tip.withheld.includes(device.person) && !model.wasPutBack(tip.by))
        model.broke('gossip-audience', `${tip.by.label} had barred ${device.label}, and sends it ${tip.text}`);
      // `received$` follows a waiting handler, so its table says when the delivery began.
      if (!hasHandlers(model.world.seed)) this.delivered(device, { src, by });
    });
    if (model.world.seed >= FIRST_PAGE_SEED)
      app.status$.subscribe((status) => void ((status as AppStatus).progress && model.world.count(PAGED)));
    app.relayed$.subscribe(() => model.emitted(device, 'relayed$', 0));
    app.events$.subscribe(({ name }) => {
      model.log(`${device.label}'s app: ${name}`);
      // The app is told of what it lost.
      if (name === 'missed') this.forget(device);
      if (name === 'bad-rumor' || name === 'bad-payload') model.broke('no-false-alarm', `${device.label} says ${name}`);
    });
  }

  delivered(device: Device, { src, by }: { readonly src: string; readonly by?: string | undefined }): void {
    const blocked = [...this.blockedBy(device)].find(({ id }) => id === src || id === by);
    if (blocked !== undefined && !this.#model.wasPutBack(device))
      this.#model.broke('gossip-audience', `${device.label} has blocked ${blocked.label}, and hears it`);
  }

  publish(by: Device, text: string): Tip {
    const { world, epoch } = this.#model;
    const devicesOf = (ids: readonly string[]): Device[] => ids.flatMap((id) => world.find(id) ?? []);
    const isSteady = (a: Device, b: Device): boolean => {
      const { changed, disturbed, configs } = this.#pastOf(a);
      const isPlain = configs.every(({ hops, pass, tell }) => hops !== 0 && pass === false && typeof tell === 'string');
      return (changed.get(b) ?? epoch) < epoch && disturbed < epoch && isPlain && !this.#blockers.has(a.person);
    };
    const owed = devicesOf(by.node!.pals.mutuals()).filter((other) => isSteady(by, other) && isSteady(other, by));
    const { hops, configs } = this.#pastOf(by);
    const tip: Tip = {
      by,
      text,
      atMs: world.nowMs,
      // A proxy publishes with the full number of hops.
      hops: configs.some(({ pass }) => pass !== false) ? Infinity : hops,
      targets: new Set(devicesOf(by.node!.pals.targets())),
      owed: new Set(owed),
      withheld: [],
      isDone: false,
      isRefused: false,
    };
    this.tips.set(text, tip);
    return tip;
  }

  /** The people whom a device's blocks or `tell` bar now. An object offers its log to those whom it admits later. */
  barredBy(by: Device): readonly string[] {
    const { world } = this.#model;
    const { configs } = this.#pastOf(by);
    if (world.app !== 'agent' || by.node === undefined || configs.some(({ pass }) => pass !== false)) return [];
    const { pals } = by.node;
    const tell = configs.at(-1)?.tell;
    const isAdmitted = ({ id }: Device): boolean =>
      !pals.blocked().includes(id) && (typeof tell !== 'object' || pals.targets(tell.label).includes(id));
    const admitted = [by, ...world.devices.filter(isAdmitted)].map(({ person }) => person);
    return world.devices.map(({ person }) => person).filter((person) => !admitted.includes(person));
  }

  get hasBlocks(): boolean {
    return this.#blockers.size > 0;
  }

  blockedBy(device: Device): Set<Device> {
    return this.#pastOf(device).blocked;
  }

  /** A device is about to block or unblock somebody. */
  beforeBlock(by: Device, whom: Device): void {
    this.#blockers.add(by.person);
    for (const device of this.#model.world.devices.filter(({ person }) => person === by.person)) {
      this.forget(device);
      const blocked = this.blockedBy(device);
      for (const one of blocked) if (one.person === whom.person) blocked.delete(one);
    }
  }

  /** A device is about to change its config. @returns call it once the device has confirmed that */
  beforeChoice(by: Device, change: Partial<GossipConfig>): () => void {
    const { devices, backups } = this.#model.world;
    this.forget(by);
    this.#wishes.set(by.person, [...(this.#wishes.get(by.person) ?? []), change]);
    const isAfterBackup = [...backups.values()].some((made) => made.by === by);
    return () => void this.#choices.push({ by, fields: Object.keys(change), devices: [...devices], isAfterBackup });
  }

  /** The first config of a linked or restored device has no default where its parent had chosen something else. */
  #expectInherited(device: Device, config: GossipConfig): void {
    const { parent, person, isRestored, label } = device;
    if (parent === undefined || this.#model.wasPutBack(parent)) return;
    if (!isRestored && !device.node!.me.devices.some(({ id }) => id === parent.id)) return;
    const isInherited = ({ by, devices, isAfterBackup }: Choice): boolean =>
      by === parent && !devices.includes(device) && !(isRestored && isAfterBackup);
    for (const field of this.#choices.filter(isInherited).flatMap(({ fields }) => fields as (keyof GossipConfig)[])) {
      const value = JSON.stringify(config[field]);
      // Too few hops for passing turn it off.
      const isWished = this.#wishes.get(person)!.some((wish) => JSON.stringify(wish[field]) === value);
      if (!isWished && field !== 'pass') this.#model.broke('trust-follows', `${label} starts with ${field} ${value}`);
    }
  }

  /** Devices of one person that list each other, and differ in their blocks or config. */
  *differences(): Iterable<string> {
    const { running } = this.#model.world;
    const lists = (a: Device, b: Device): boolean => a.node!.me.devices.some(({ id }) => id === b.id);
    for (const a of running)
      for (const b of running.filter((one) => one.index > a.index && lists(a, one) && lists(one, a))) {
        if (String(a.node!.pals.blocked()) !== String(b.node!.pals.blocked()))
          yield `${a.label} and ${b.label} block different people`;
        const [ours, theirs] = [a, b].map(({ tips }) => tips && JSON.stringify(tips.app.peek(CONFIG)));
        if (ours !== undefined && theirs !== undefined && ours !== theirs)
          yield `${a.label} has the config ${ours}, and ${b.label} has ${theirs}`;
      }
  }

  /** From now on, nothing that was published so far is owed to this device, or by it. */
  forget(device: Device): void {
    this.#pastOf(device).disturbed = this.#model.epoch;
    for (const { by, owed } of this.tips.values())
      if (by === device) owed.clear();
      else owed.delete(device);
  }

  /** The devices that a tip may reach, by `hops`, `hear` and `tell`. */
  audienceOf(tip: Tip): ReadonlySet<Device> {
    const reached = new Set([tip.by]);
    const { devices, app } = this.#model.world;
    // A backup holds what the app has heard, and an object's signed calls need no hop between devices of a person.
    const isFree = (from: Device, to: Device): boolean =>
      (to.isRestored && to.parent === from) ||
      (app === 'object' && to.person === from.person && this.#mayPass(tip, from, to));
    const spread = (): void => {
      for (const from of reached) for (const to of devices) if (isFree(from, to)) reached.add(to);
    };
    spread();
    for (let hop = 0; hop < Math.min(tip.hops, devices.length); hop += 1) {
      for (const from of [...reached]) for (const to of devices) if (this.#mayPass(tip, from, to)) reached.add(to);
      spread();
    }
    return reached;
  }

  #mayPass(tip: Tip, from: Device, to: Device): boolean {
    const [teller, hearer] = [this.#pastOf(from), this.#pastOf(to)];
    const isKnown = from === tip.by && !this.#model.wasPutBack(from);
    const [isTarget, isLeeche] = [(isKnown ? tip : teller).targets.has(to), hearer.targets.has(from)];
    const tells = teller.allowed('tell', 'anybody') || (isTarget && (isLeeche || teller.allowed('tell', 'targets')));
    const wasTarget = teller.targets.has(to);
    const hears = hearer.allowed('hear', 'anybody') || (isLeeche && (wasTarget || hearer.allowed('hear', 'targets')));
    return tells && hears;
  }

  #pastOf(device: Device): Past {
    return this.#pasts.get(device) ?? this.#pasts.set(device, new Past()).get(device)!;
  }
}
