/**
 * The user's trust in a backup's later records (docs/protocol/backup.md). The maker writes all of it. A restored device
 * applies only what narrows its own, since a thief may have had the maker, and reports the rest.
 */
import * as z from 'zod/mini';
import type { AgentEvent } from '../../../base/agent.ts';
import { isPeerId, type PeerId } from '../../../base/ids.ts';
import type { PalsApi } from '../../../pals/pals-api.ts';
import { ORIGIN, UNRESTORED, type BackupOrigin } from '../device-linking-agent.ts';
import type { DeviceGroupReconciler, RestorePort } from '../device-group-reconciler.ts';
import { endedKey, PAL } from '../device-map.ts';
import type { SettingChange, TrustSettingsSync } from '../trust-settings-sync.ts';

export interface LaterTrustPort extends RestorePort {
  readonly our: PeerId;
  readonly pals: PalsApi;
  readonly settings: TrustSettingsSync;
  devices(): DeviceGroupReconciler | undefined;
  /** The present devices of the friend who has, or has removed, this one. */
  heirsOf(device: PeerId): readonly PeerId[];
  peek(key: string): unknown;
  save(key: string, value: unknown): Promise<void>;
  trustChanged(): void;
}

/**
 * An entry of the `detail` of `unrecovered`. Each item has its further fields, and what the user had done after the
 * backup.
 *
 * - `friend`: `peer`: added this friend
 * - `label`: `peer`, `label`: given this label
 * - `unblock`: `peer`: unblocked this device
 * - `config`: `app`, `option`, `value`: set `hops`, `hear`, `tell` or `pass` of that app
 * - `removal`: `peer`: removed this device of their own. Remove it again.
 * - `dropped`, `unlabelled`: `peer`, and `label`: ended this friendship or label. The restore has applied that, and
 *   names it only if you have further devices, on which you may have undone it.
 */
type Change =
  | SettingChange
  | { readonly change: 'friend' | 'dropped' | 'removal'; readonly peer: PeerId }
  | { readonly change: 'label' | 'unlabelled'; readonly peer: PeerId; readonly label: string };

interface TrustRecord {
  /** `ids` has the person's id, and then those of their further devices. */
  readonly friends: readonly { readonly ids: readonly PeerId[]; readonly labels: readonly string[] }[];
  /** Friends' devices that are gone without a signed list that names their heirs. That ends no friendship. */
  readonly replaced: readonly PeerId[];
  readonly devices: readonly PeerId[];
  readonly settings: unknown;
}

const id = z.custom<PeerId>(isPeerId);
const record = z.object({
  friends: z.array(z.object({ ids: z.array(id), labels: z.array(z.string()) })),
  replaced: z.array(id),
  devices: z.array(id),
  settings: z.unknown(),
}) satisfies z.ZodMiniType<TrustRecord, unknown>;

const OLD_TRUST: AgentEvent = {
  name: 'unrecovered',
  value: 'old-trust',
  reason:
    'This app stays offline, and its messages wait, since your friends, labels, blocks or config may be as old as the backup. Check them, and call `node.me.confirmRestore()`, or run `hearsay pals confirm`.',
};
const STALE = 'The restore has not brought back some later changes of trust. Check them, and save a new backup.';

export class LaterTrust {
  readonly #port: LaterTrustPort;
  /** As saved under {@link UNRESTORED}. It outlasts a new backup until the node closes, so that no app misses it. */
  #unrestored: readonly Change[];

  constructor(port: LaterTrustPort) {
    this.#port = port;
    const saved = port.peek(UNRESTORED);
    // Up to 0.12, a restore saved `'unknown'`.
    this.#unrestored = Array.isArray(saved) ? (saved as readonly Change[]) : [];
  }

  /** The user's present trust, for a restore from any backup of this device. */
  get record(): TrustRecord | undefined {
    const { pals, settings, devices } = this.#port;
    const own = devices();
    if (own === undefined) return undefined;
    const isReplaced = ([pal, labels]: readonly [string, unknown]): boolean =>
      labels === false && own.map.get(endedKey(pal, '')) !== true && this.#port.heirsOf(pal as PeerId).length === 0;
    return {
      friends: pals.people().map((one) => ({ ids: [...new Set([one.person, ...one.devices])], labels: one.lists })),
      replaced: [...own.map.all(PAL)].filter(isReplaced).map(([pal]) => pal as PeerId),
      devices: own.inside.toSorted(),
      settings: settings.all,
    };
  }

  /** The events that each app raises at its start, or once the records have come. */
  get warnings(): readonly AgentEvent[] {
    const detail = this.#unrestored.filter((change) => this.#stillDiffers(change));
    const stale: AgentEvent = { name: 'unrecovered', value: 'stale', reason: STALE, detail };
    return [...(this.#port.isUnconfirmed() ? [OLD_TRUST] : []), ...(detail.length === 0 ? [] : [stale])];
  }

  /** Call it after the friends' device lists. A second call would undo what the user has chosen since. */
  async take(data: unknown): Promise<void> {
    const theirs = record.safeParse(data).data;
    if (theirs === undefined) return;
    const { our, settings, devices, peek, save, trustChanged } = this.#port;
    const origin = peek(ORIGIN) as BackupOrigin;
    const leftOut = await settings.takeBlocks(theirs.settings);
    const narrowed = await this.#narrowFriends(origin, theirs);
    const siblings = devices()?.inside.filter((one) => one !== our && one !== origin.recovery?.maker) ?? [];
    const removed = siblings.filter((one) => origin.pals.includes(one) && !theirs.devices.includes(one));
    const changes: readonly Change[] = [
      ...theirs.friends.flatMap(additionsOf).filter((change) => !this.#wasInBackup(origin, change)),
      ...leftOut,
      ...removed.map((peer) => ({ change: 'removal' as const, peer })),
      // Friends and labels have no versions, so the user may have added these again on another device.
      ...(siblings.length > 0 ? narrowed : []),
    ].filter((change) => this.#stillDiffers(change));
    await save(UNRESTORED, changes);
    this.#unrestored = changes;
    trustChanged();
    // Only the user may repeat these two, and without them this device may tell more peers than the lost one did.
    if (changes.every(({ change }) => change !== 'config' && change !== 'removal')) await this.#port.confirmRestore();
  }

  /** With a new backup, the user has accepted this device's trust. */
  async backedUp(): Promise<void> {
    if (this.#port.peek(UNRESTORED) !== undefined) await this.#port.save(UNRESTORED, undefined);
  }

  /** Only the backup's friends and labels can end, since the maker may not have known of others. */
  async #narrowFriends({ pals: backedUp, labels = {} }: BackupOrigin, theirs: TrustRecord): Promise<readonly Change[]> {
    const { pals, devices } = this.#port;
    const labelsOf = new Map(theirs.friends.flatMap((friend) => friend.ids.map((one) => [one, friend.labels])));
    const skipped = new Set([...theirs.replaced, ...(devices()?.all ?? [])]);
    const narrowed: Change[] = [];
    for (const device of backedUp.filter((one) => !skipped.has(one))) {
      const ids = this.#idsOf(device);
      const kept = ids.filter((one) => labelsOf.has(one));
      const gone = (labels[device] ?? []).filter(
        (label) => !kept.some((one) => labelsOf.get(one)?.includes(label)) && this.#has(device, label),
      );
      if (kept.length > 0 ? gone.length === 0 : !this.#has(device)) continue;
      for (const one of ids) {
        const left = gone.filter((label) => this.#has(one, label));
        if (kept.length === 0) await pals.part(one);
        else if (left.length > 0) await pals.part(one, left);
      }
      if (kept.length === 0) narrowed.push({ change: 'dropped', peer: device });
      else narrowed.push(...gone.map((label) => ({ change: 'unlabelled' as const, peer: device, label })));
    }
    return narrowed;
  }

  /** Then the user has ended it on this device, or on another one. */
  #wasInBackup({ pals, labels = {} }: BackupOrigin, change: Change & { readonly peer: PeerId }): boolean {
    const ids = this.#idsOf(change.peer);
    return ids.some((one) => ('label' in change ? labels[one]?.includes(change.label) === true : pals.includes(one)));
  }

  #stillDiffers(change: Change): boolean {
    switch (change.change) {
      case 'friend':
      case 'dropped':
        return !this.#has(change.peer);
      case 'label':
      case 'unlabelled':
        return !this.#has(change.peer, change.label);
      case 'removal':
        return this.#port.devices()?.inside.includes(change.peer) === true;
      default:
        return this.#port.settings.lacks(change);
    }
  }

  /** Whether the person is a friend here, and has the label if one is given. */
  #has(peer: PeerId, label?: string): boolean {
    const targets = this.#port.pals.targets(label);
    return this.#idsOf(peer).some((one) => targets.includes(one));
  }

  #idsOf(device: PeerId): readonly PeerId[] {
    return [...new Set([device, ...this.#port.heirsOf(device)])];
  }
}

function additionsOf({ ids: [peer], labels }: TrustRecord['friends'][number]): readonly (Change & { peer: PeerId })[] {
  if (peer === undefined) return [];
  return [{ change: 'friend', peer }, ...labels.map((label) => ({ change: 'label' as const, peer, label }))];
}
