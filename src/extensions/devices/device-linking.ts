/**
 * The part of `node.me` that creates, joins and opens the device group, and links devices and backups to it.
 * `me-handle.ts` loads it on demand.
 */
import { firstValueFrom, merge } from 'rxjs';
import { HearsayError } from '../../base/errors.ts';
import type { PeerId } from '../../base/ids.ts';
import type { Registers } from '../../base/trust-settings-crdt.ts';
import { encodePayload } from '../../marks/payload-cbor-codec.ts';
import { after } from '../groups/api/after.ts';
import type { LeftOutFile } from '../groups/attachments/file-backup.ts';
import { idOfGroup, PROTOCOL_V2 } from '../groups/keys/group-credentials.ts';
import { shortHash } from '../groups/keys/keyring.ts';
import type { SavedGroup } from '../groups/invites/group-registry-agent.ts';
import type { RunningAgent } from '../groups/invites/running-agent-interface.ts';
import { lazily } from '../../base/util/lazy-import.ts';
import { memberHash } from '../../pals/invite-table.ts';
import { parseInvite } from '../../pals/invite-link.ts';
import type { PauseApp } from './backup/app-state.ts';
import type { NodeOnDisk } from './backup/backup-content.ts';
import type { Backup } from './backup/backup.ts';
import { fetchFiles, fetchLacking, lackingError } from './backup/fetch-lacking.ts';
import { DeviceLinkServer } from './device-link-server.ts';
import { requestDeviceLink, type DeviceLinkClientPort } from './device-linking-client.ts';
import { lastBackupMs } from './backup/last-backup-time.ts';
import { APP_TRUST, BACKUP_READERS, IS_RESTORED, OUR_GROUP, type MeCommand } from './device-linking-agent.ts';
import type { Device } from './me-types.ts';
import { DeviceGroupReconciler, type DeviceGroupReconcilerPort } from './device-group-reconciler.ts';
import { TrustSettingsSync } from './trust-settings-sync.ts';

const loadBackups = /* @__PURE__ */ lazily(() => import('./backup/backup.ts'));

export interface DevicePort {
  device(): NodeOnDisk;
  /** The user's name, if one was given. */
  givenName(): string | undefined;
  /** Called when another device has changed a block or a config, or when the warnings have changed. */
  trustChanged(): void;
  readonly hold: PauseApp;
  /** Resolves once the apps have handled the events that are queued now. */
  appsSettled(): Promise<void>;
}

export type LinkingPort = DevicePort & DeviceLinkClientPort & DeviceGroupReconcilerPort;

/** Access to the list of the user's devices that the app sees as `node.me.devices`. */
export interface DeviceList {
  devices(): readonly Device[];
  changed(): void;
  personOf(device: PeerId): PeerId;
}

type BackupReader = readonly [backup: string, key: PeerId];

/** The latest backups that get later records: as many as the smallest envelope has slots. */
const MAX_BACKUP_READERS = 16;
/** How long a restored device's first apps wait for its other devices, before they start offline and say so. */
const PATIENCE_MS = 5_000;

export class DeviceLinking {
  readonly trust: TrustSettingsSync;
  myDevices: DeviceGroupReconciler | undefined;
  linkServer: DeviceLinkServer | undefined;
  /** When this device last made a backup, in ms since 1970. */
  backedUpMs: number | undefined;
  readonly #port: LinkingPort;
  readonly #app: RunningAgent;
  readonly #list: DeviceList;
  /** Newest first. */
  #readers: readonly BackupReader[];
  #beginning: Promise<DeviceGroupReconciler> | undefined;

  constructor(port: LinkingPort, app: RunningAgent, list: DeviceList) {
    [this.#port, this.#app, this.#list] = [port, app, list];
    this.#readers = (app.peek(BACKUP_READERS) as readonly BackupReader[] | undefined) ?? [];
    this.trust = new TrustSettingsSync({
      ...port,
      store: port.device().store,
      saved: () => app.peek('/') as ReadonlyMap<string, unknown>,
      save: (key, value) => this.#command({ type: 'save', key, value }),
      devices: () => this.myDevices,
    });
  }

  /** Opens the device group at the start of the node. */
  async resume(group: SavedGroup): Promise<DeviceGroupReconciler> {
    this.backedUpMs = await lastBackupMs(this.#port.device());
    return this.#open(group, false);
  }

  /** Loads blocks and configs. After a restore, the other devices first get some seconds to send newer ones. */
  async learnTrust(myDevices: DeviceGroupReconciler): Promise<void> {
    const isRestored = this.#app.peek(IS_RESTORED) === true;
    const confirmed = this.#port.isUnconfirmed() ? this.#confirmOnAnswer(myDevices).catch(() => undefined) : undefined;
    if (isRestored && confirmed !== undefined)
      await firstValueFrom(merge(confirmed, after(this.#port.clock, PATIENCE_MS)));
    if (isRestored) await myDevices.reconciled();
    await this.trust.reconciled();
    if (isRestored) await this.#command({ type: 'save', key: IS_RESTORED, value: undefined });
  }

  async #confirmOnAnswer(myDevices: DeviceGroupReconciler): Promise<void> {
    if (!(await myDevices.answered())) return;
    await myDevices.reconciled();
    await this.trust.reconciled();
    // The outbox reads an app's config as of its latest event.
    await this.#port.appsSettled();
    await this.#port.confirmRestore();
  }

  async link(confirm: Parameters<DeviceLinkServer['open']>[0]): Promise<string> {
    const myDevices = await this.begin();
    const { clock, invites } = this.#port;
    this.linkServer ??= new DeviceLinkServer({
      clock,
      invites,
      admit: async (device) => ({
        ...(await (await this.begin()).admit(device)),
        trust: await this.trust.forWelcome(this.#port.limits.maxPayloadBytes / 2),
      }),
      answer: (path, answer) => void this.#command({ type: 'answer', path, answer }).catch(() => undefined),
    });
    const link = await this.linkServer.open(confirm);
    // Reconcile now, so that the device map is complete when the new device comes.
    void myDevices.reconciled();
    return link;
  }

  async backup(isForced: boolean): Promise<Required<Backup>> {
    const { makeBackup } = await loadBackups();
    const myDevices = await this.begin();
    await myDevices.reconciled();
    await this.trust.reconciled();
    const others = myDevices.devices.filter(({ isThis }) => !isThis);
    if (others.length > 0) await myDevices.openGroups();
    const isSiblingOnline = others.some(({ online }) => online);
    const fetched = await Promise.all(this.#port.running.handles.map((one) => fetchLacking(one, isSiblingOnline)));
    const fetch = async (files: readonly LeftOutFile[]): Promise<void> => {
      const { running, clock } = this.#port;
      const siblings = others.map(({ id }) => id);
      const lacking = [...fetched.flat(), ...(await fetchFiles(files, running.handles, siblings, clock))];
      if (lacking.length > 0 && !isForced) throw lackingError(lacking);
    };
    // Read first, so that a change during the backup makes it stale.
    const [device, digest] = [this.#port.device(), this.digest];
    const made = await makeBackup(device, this.#port.givenName(), this.#port.hold, fetch);
    const { data, words, leftOut, unseen, reader } = made;
    const id = await myDevices.revocation.recordBackup(unseen, device.nowMs, digest);
    this.#readers = [[id, reader] as const, ...this.#unrevoked].slice(0, MAX_BACKUP_READERS);
    await this.#command({ type: 'save', key: BACKUP_READERS, value: this.#readers });
    this.#port.listsChanged();
    this.backedUpMs = device.nowMs;
    return { data, words, leftOut };
  }

  /** They are saved on this device alone, since a stolen sibling could put its own key into the device map. */
  get backupReaders(): readonly PeerId[] | undefined {
    return this.myDevices && this.#unrevoked.map(([, reader]) => reader);
  }

  get #unrevoked(): readonly BackupReader[] {
    const backups = this.#readers.length === 0 ? [] : (this.myDevices?.revocation.backups ?? []);
    return this.#readers.filter(([id]) => backups.some((backup) => backup.id === id));
  }

  /** A hash of all that a restore would set back: friends, blocks, trust policies, groups and the user's devices. */
  get digest(): string {
    const { our, pals, registry } = this.#port;
    // People count, since a friend's device list follows by itself.
    const peopleOf = (devices: readonly PeerId[]): readonly PeerId[] =>
      [...new Set(devices.map((one) => this.#list.personOf(one)))]
        .filter((one) => one !== this.#list.personOf(our))
        .sort();
    const saved = this.#app.peek('/') as ReadonlyMap<string, unknown>;
    const policyAt = (key: string): unknown =>
      Object.fromEntries(Object.entries(saved.get(key) as Registers).map(([name, [value]]) => [name, value]));
    const state = {
      friends: [undefined, ...pals.lists()].map((list) => [list ?? null, peopleOf(pals.targets(list))]),
      blocks: [peopleOf(pals.blocked()), peopleOf(pals.forgotten())],
      policies: Object.fromEntries(
        [...saved.keys()].filter((key) => key.startsWith(APP_TRUST)).map((key) => [key, policyAt(key)]),
      ),
      // A group that was left and joined again has another invite.
      groups: [...registry.groups.values()].map((group) => `${idOfGroup(group)} ${group.invite ?? ''}`).sort(),
      devices: this.myDevices?.inside.toSorted() ?? [],
    };
    return shortHash(encodePayload(state, Infinity));
  }

  async join(link: string, showCode: (code: string) => void): Promise<void> {
    const { token, inviter } = parseInvite(link, 0, 'device');
    const invite = memberHash(token);
    const before = this.#app.peek(OUR_GROUP) as SavedGroup | undefined;
    if (before?.invite === invite) return;
    // This device may have been removed without knowing it, so it also follows a new link of a device that it knows.
    const devices = this.#list.devices();
    const isKnown = devices.some(({ id, isThis }) => id === inviter && !isThis);
    if (devices.length > 1 && !isKnown)
      throw new HearsayError('HEARSAY_GROUP_EXISTS', {
        field: 'link',
        message: 'This device is linked to others already. Remove it there first.',
      });
    const { by, name, person, trust, ...credentials } = await requestDeviceLink(this.#port, link, showCode);
    // Save blocks and configs before this device is linked on disk, so that it never runs an app without them.
    await this.trust.reconciled(trust);
    // Backups from before the link go on working in their groups, so they have to stay in the list.
    const backups = this.myDevices?.is(credentials) === false ? this.myDevices.revocation.backupEntries : {};
    await (this.myDevices?.is(credentials) === true && isKnown ? this.myDevices.close() : this.myDevices?.wipe());
    // Adopt the user's name from the other device before friends see this device.
    await this.#port.rename(name);
    await this.#port.agree(name);
    await this.#port.pals.meet(by);
    const myDevices = await this.#save({ ...credentials, person, invite }, true);
    await myDevices.joined();
    await this.trust.reconciled();
    await this.#port.confirmRestore();
    if (myDevices.inside.includes(this.#port.our)) await myDevices.revocation.adopt(backups);
  }

  /** Opens the device group, or creates it. Concurrent callers get the same one. */
  begin(): Promise<DeviceGroupReconciler> {
    return (this.#beginning ??= this.#beginNow().finally(() => (this.#beginning = undefined)));
  }

  /** Creates a device group if this device has none, or was removed from its old one. */
  async #beginNow(): Promise<DeviceGroupReconciler> {
    const { our, newSecret } = this.#port;
    if (this.myDevices?.inside.includes(our) === true) return this.myDevices;
    await this.myDevices?.wipe();
    return this.#save({ creator: our, secret: newSecret(), rules: PROTOCOL_V2, purpose: 'me' }, false);
  }

  async #save(group: SavedGroup, isNew: boolean): Promise<DeviceGroupReconciler> {
    await this.#command({ type: 'save', key: OUR_GROUP, value: group });
    return this.#open(group, isNew);
  }

  async #open(group: SavedGroup, isNew: boolean): Promise<DeviceGroupReconciler> {
    const myDevices = await DeviceGroupReconciler.open(this.#port, group, () => this.#list.changed(), isNew);
    this.myDevices = this.#port.running.own = myDevices;
    this.#list.changed();
    return myDevices;
  }

  #command(command: MeCommand): Promise<void> {
    return this.#app.poke('command', command);
  }
}
