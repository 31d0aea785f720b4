/** `node.me`. It loads the rest only if there is another device, or a link for one. */
import { deviceName } from '#platform';
import { BehaviorSubject, concat, defer, mergeMap } from 'rxjs';
import type { Observable } from 'rxjs';
import { save } from '../agent.ts';
import type { AgentEvent } from '../agent.ts';
import { optionsOf } from '../arguments.ts';
import { expect, HearsayError } from '../errors.ts';
import type { ErrorCode } from '../errors.ts';
import { faceOf } from '../face.ts';
import { RULES } from '../groups/credentials.ts';
import type { SavedGroup } from '../groups/directory-agent.ts';
import type { GroupApp } from '../groups/group-app.ts';
import type { GroupsPort } from '../groups/groups.ts';
import type { PeerId } from '../ids.ts';
import { lazily } from '../lazily.ts';
import { memberHash } from '../pals/invite-table.ts';
import { parseInvite } from '../pals/invite.ts';
import type { BlockChange } from '../pals/pals-handle.ts';
import type { NodeEvent } from '../peers/events.ts';
import type { Hold } from './backup-apps.ts';
import type { NodeOnDisk } from './backup-content.ts';
import type { Backup } from './backup.ts';
import type { Door } from './door.ts';
import type { KnockPort } from './knock.ts';
import { lastBackupMs } from './last-backup.ts';
import { FRIEND, IS_RESTORED, ME, meAgent } from './me-agent.ts';
import type { Knock, MeCommand } from './me-agent.ts';
import type { Device, Me, SavedBackup, StillThere } from './me.ts';
import type { MyDevices, MyDevicesPort } from './my-devices.ts';
import type { MyTrust } from './my-trust.ts';
import type { KnownDevices } from './shown-devices.ts';

const load = /* @__PURE__ */ lazily(async () => ({
  ...(await import('./my-devices.ts')),
  ...(await import('./my-trust.ts')),
  ...(await import('./door.ts')),
  ...(await import('./knock.ts')),
}));

const loadBackups = /* @__PURE__ */ lazily(() => import('./backup.ts'));
const loadFriends = /* @__PURE__ */ lazily(async () => ({
  ...(await import('./shown-devices.ts')),
  ...(await import('./lost-by-friends.ts')),
}));

/** What `node.me` needs besides the parts that all groups need. */
export interface MePort extends Pick<MyDevicesPort, 'directory' | 'running' | 'peers' | 'place' | 'rename'> {
  /** The peers with a link now. */
  linked(): readonly PeerId[];
  readonly events$: Observable<NodeEvent>;
  device(): NodeOnDisk;
  /** What our user is called, if somebody has said so. */
  givenName(): string | undefined;
  /** Another device has changed a block or a config, or there are other warnings. */
  trustChanged(): void;
  readonly hold: Hold;
}

const FACE: Readonly<Record<keyof Me, true>> = {
  devices: true,
  devices$: true,
  hidden: true,
  link: true,
  remove: true,
  backup: true,
  backedUpMs: true,
  backups: true,
  revoke: true,
};

/** Where the group of our devices is saved, and our user's name as all devices know it. */
const GROUP = 'group';
const NAME = 'name';

/** A refused call must not create the group of our devices. */
function noneYet(code: ErrorCode, what: string, id: string): HearsayError {
  return new HearsayError(code, { field: 'id', message: `You have no ${what} with this id.`, value: id });
}

export class MeHandle implements Me {
  readonly #port: MyDevicesPort & KnockPort & Pick<MePort, 'device' | 'givenName' | 'trustChanged' | 'hold'>;
  readonly #devices$: BehaviorSubject<readonly Device[]>;
  readonly devices$: Observable<readonly Device[]>;
  #app!: GroupApp;
  #mine: MyDevices | undefined;
  #beginning: Promise<MyDevices> | undefined;
  #door: Door | undefined;
  #backedUpMs: number | undefined;
  /** The devices of each friend who has several, by each of them. */
  readonly #friends = new Map<PeerId, Pick<KnownDevices, 'creator' | 'inside'>>();
  #trust: MyTrust | undefined;
  /** Set while a starting device may lack a block or a config that another one has. Never rejects. */
  learnsTrust: Promise<void> | undefined;

  constructor(groups: GroupsPort, { linked, events$, ...more }: MePort) {
    const [id, name] = [groups.our, deviceName()];
    const linkUps$ = events$.pipe(mergeMap((event) => (event.type === 'link-up' ? [event.peer] : [])));
    this.#port = {
      ...groups,
      ...more,
      // It may change.
      get name() {
        return groups.name;
      },
      deviceName: name,
      agreedName: () => this.#app.peek(NAME) as string | undefined,
      agree: (value) => this.#command({ type: 'save', key: NAME, value }),
      linked$: defer(() => concat(linked(), linkUps$)),
    };
    this.#devices$ = new BehaviorSubject<readonly Device[]>([{ id, name, isThis: true, online: true }]);
    this.devices$ = this.#devices$.asObservable();
  }

  /** What an app sees. */
  get face(): Me {
    return faceOf<Me>(this, FACE);
  }

  async start(): Promise<void> {
    this.#backedUpMs = await lastBackupMs(this.#port.device());
    this.#app = await this.#port.run(
      ME,
      meAgent({
        knocked: (knock: Knock) => this.#door?.knocked(knock),
        shown: async (...shown) => {
          const { meetDevices, removeLost, returnMissing } = await loadFriends();
          const known = await meetDevices(
            this.#port.pals,
            ...shown,
            (news) => this.#learn(news),
            (loss) => removeLost(this.#port, loss),
          );
          if (known !== undefined) returnMissing(this.#port, shown[0], shown[1], known[1]);
          return known && [save(...known)];
        },
        returned: async (peer, data) => this.#mine?.returned(peer, data),
      }),
    );
    for (const [key, known] of this.#app.peek('/') as ReadonlyMap<string, unknown>)
      if (key.startsWith(FRIEND)) this.#learn(known as KnownDevices);
    const group = this.#app.peek(GROUP) as SavedGroup | undefined;
    if (group === undefined) return;
    const learnt = this.#learnTrust(await this.#open(group, false)).catch(() => undefined);
    this.learnsTrust = learnt.finally(() => (this.learnsTrust = undefined));
  }

  /** A backup is older than what the other devices have, so they get some seconds to answer. */
  async #learnTrust(mine: MyDevices): Promise<void> {
    const isRestored = this.#app.peek(IS_RESTORED) === true;
    if (isRestored) await mine.answered().then(() => mine.settled());
    await this.#trust!.settled();
    if (isRestored) await this.#command({ type: 'save', key: IS_RESTORED, value: undefined });
  }

  get devices(): readonly Device[] {
    return this.#devices$.value;
  }

  get hidden(): readonly string[] {
    return [...this.#port.directory.groups].flatMap(([name, { isHidden }]) => (isHidden === true ? name : [])).sort();
  }

  async link(options: Parameters<Me['link']>[0]): Promise<string> {
    const { confirm } = optionsOf(options);
    const rule = 'to be a function that asks your user whether the new device is theirs';
    expect(typeof confirm === 'function', 'confirm', rule, confirm);
    const mine = await this.#begin();
    const { clock, invites } = this.#port;
    const { Door: AnyDoor } = await load();
    this.#door ??= new AnyDoor({
      clock,
      invites,
      letIn: async (device, speaks) => ({
        ...(await (await this.#begin()).letIn(device, speaks)),
        trust: await this.#trust!.forWelcome(this.#port.limits.maxPayloadBytes / 2),
      }),
      answer: (path, answer) => void this.#command({ type: 'answer', path, answer }).catch(() => undefined),
    });
    const link = await this.#door.open(confirm);
    // Everything is ready when the new device comes.
    void mine.settled();
    return link;
  }

  async remove(id: PeerId, options?: { readonly now?: boolean }): Promise<readonly StillThere[]> {
    const { now = false } = optionsOf(options);
    expect(typeof now !== 'string', 'now', 'to be true or false', now);
    if (this.#mine === undefined) throw noneYet('HEARSAY_NOT_A_MEMBER', 'other device', id);
    return (await this.#begin()).remove(id, now);
  }

  async backup(): Promise<Required<Backup>> {
    const { makeBackup } = await loadBackups();
    const mine = await this.#begin();
    await mine.settled();
    await this.#trust!.settled();
    const device = this.#port.device();
    const { data, words, leftOut, unseen } = await makeBackup(device, this.#port.givenName(), this.#port.hold);
    await mine.revocation.note(unseen, device.nowMs);
    this.#backedUpMs = device.nowMs;
    return { data, words, leftOut };
  }

  get backedUpMs(): number | undefined {
    const [last] = this.#mine?.revocation.backups.filter(({ by }) => by === this.#port.our) ?? [];
    return last && (last.atMs ?? this.#backedUpMs);
  }

  get backups(): readonly SavedBackup[] {
    return this.#mine?.revocation.backups.map(({ id, device, atMs }) => ({ id, device, atMs })) ?? [];
  }

  async revoke(id: string): Promise<readonly StillThere[]> {
    if (this.#mine === undefined) throw noneYet('HEARSAY_BAD_BACKUP', 'backup', id);
    return (await this.#begin()).revocation.revoke(id);
  }

  /** Makes this a device of the person who made the link. The link that did so before changes nothing. */
  async join(link: string, showCode: (code: string) => void = () => undefined): Promise<void> {
    const { token, inviter } = parseInvite(link, 0, 'device');
    const invite = memberHash(token);
    const before = this.#app.peek(GROUP) as SavedGroup | undefined;
    if (before?.invite === invite) return;
    // We may have been removed without hearing of it, so a new link of a known device knocks, too.
    const isKnown = this.devices.some(({ id, isThis }) => id === inviter && !isThis);
    if (this.devices.length > 1 && !isKnown)
      throw new HearsayError('HEARSAY_GROUP_EXISTS', {
        field: 'link',
        message: 'This device is linked to others already. Remove it there first.',
      });
    const { knock } = await load();
    const { by, name, person, trust, ...credentials } = await knock(this.#port, link, showCode);
    // Before this device is one of ours on disk, so that it never runs an app without them.
    await (await this.#myTrust()).settled(trust);
    // Backups from before go on working in their groups, so they have to stay in the list.
    const backups = this.#mine?.is(credentials) === false ? this.#mine.revocation.notes : {};
    await (this.#mine?.is(credentials) === true && isKnown ? this.#mine.close() : this.#mine?.wipe());
    // Before friends see this device.
    await this.#port.rename(name);
    await this.#port.agree(name);
    await this.#port.pals.meet(by);
    const mine = await this.#save({ ...credentials, person, invite }, true);
    await mine.joined();
    await this.#trust!.settled();
    if (mine.inside.includes(this.#port.our)) await mine.revocation.adopt(backups);
  }

  /** Our user has another name, which the other devices take, too. */
  async renamed(): Promise<void> {
    await this.#mine?.settled();
  }

  /** All devices of the friend who has this one, as that friend signed it. */
  devicesOf(peer: PeerId): readonly PeerId[] {
    return this.#friends.get(peer)?.inside ?? [peer];
  }

  /** The devices of a friend whose id is that of a first device which the friend has removed. */
  heirsOf(person: PeerId): readonly PeerId[] {
    if (this.#friends.has(person)) return [];
    return [...this.#friends.values()].find(({ creator }) => creator === person)?.inside ?? [];
  }

  /** See `Trust.personOf`. */
  personOf(peer: PeerId): PeerId | undefined {
    if (peer !== this.#port.our && !this.isOurs(peer)) return this.#friends.get(peer)?.creator;
    return (this.#app.peek(GROUP) as SavedGroup | undefined)?.creator ?? peer;
  }

  /** Our user has changed a block, or the config of that app. */
  trustChanged(what?: BlockChange | string): void {
    this.#trust?.changed(what);
  }

  get warnings(): readonly AgentEvent[] {
    return this.#trust?.warnings ?? [];
  }

  isOurs(peer: PeerId): boolean {
    return this.#mine?.inside.includes(peer) === true;
  }

  /** Before the node closes. */
  async close(): Promise<void> {
    this.#devices$.complete();
    this.#trust?.close();
    await this.#mine?.close().catch(() => undefined);
  }

  /** The group of our devices. Whoever asks for it meanwhile gets the same. */
  #begin(): Promise<MyDevices> {
    return (this.#beginning ??= this.#beginNow().finally(() => (this.#beginning = undefined)));
  }

  /** If there is none, or a thief has removed us from it, we begin a new one. */
  async #beginNow(): Promise<MyDevices> {
    const { our, newSecret } = this.#port;
    if (this.#mine?.inside.includes(our) === true) return this.#mine;
    await this.#mine?.wipe();
    return this.#save({ creator: our, secret: newSecret(), rules: RULES, purpose: 'me' }, false);
  }

  async #save(group: SavedGroup, isNew: boolean): Promise<MyDevices> {
    await this.#command({ type: 'save', key: GROUP, value: group });
    return this.#open(group, isNew);
  }

  async #open(group: SavedGroup, isNew: boolean): Promise<MyDevices> {
    const { MyDevices: AnyDevices } = await load();
    await this.#myTrust();
    const mine = await AnyDevices.open(this.#port, group, () => this.#changed(), isNew);
    this.#mine = this.#port.running.own = mine;
    this.#changed();
    return mine;
  }

  async #myTrust(): Promise<MyTrust> {
    const { MyTrust: AnyTrust } = await load();
    return (this.#trust ??= new AnyTrust({
      ...this.#port,
      store: this.#port.device().store,
      saved: () => this.#app.peek('/') as ReadonlyMap<string, unknown>,
      save: (key, value) => this.#command({ type: 'save', key, value }),
      devices: () => this.#mine,
    }));
  }

  #learn({ creator, inside, removed }: KnownDevices): void {
    for (const device of removed) this.#friends.delete(device);
    for (const device of inside) this.#friends.set(device, { creator, inside });
  }

  #changed(): void {
    this.trustChanged();
    const devices = this.#mine?.devices ?? [];
    // One that was removed only knows itself.
    if (devices.some(({ isThis }) => isThis)) this.#devices$.next(devices);
    else if (this.#mine !== undefined) this.#devices$.next(this.devices.filter(({ isThis }) => isThis));
  }

  #command(command: MeCommand): Promise<void> {
    return this.#app.poke('command', command);
  }
}
