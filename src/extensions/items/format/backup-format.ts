/** The records of items and replies that a device keeps for its backups, and their validation. Sans-I/O. */
import type { PeerId } from '../../../base/ids.ts';
import { MAX_HOPS } from '../../../wrapper/config.ts';
import { parseHead, type Head } from './item-format.ts';
import { parseReply, type SealedReply } from './reply-format.ts';
import { parseSharedRecords, type SharedRecord } from './shared-records.ts';

/** The starts of people's ids. They only narrow what the restored device's own trust allows. */
export type Tags = readonly string[];

export interface BackupHeader {
  /** The friends whom `tell` admitted. */
  readonly admitted: Tags;
  readonly isDiscreet: boolean;
}

export interface KeptRecord {
  readonly shared: SharedRecord;
  readonly head: Head | undefined;
  readonly reach: number;
  /** The end of the item's current version, or 0 if it has none. */
  readonly expires: number;
  /** Set for a labelled item: the friends who were offered it. */
  readonly told: Tags | undefined;
  /** An own reply, which its first friend may never read from the lost device's outbox. */
  readonly sealed: SealedReply | undefined;
  /** The maker had no room to keep that reply's sealed bytes. */
  readonly isShed: boolean;
}

type Fields = Readonly<Record<string, unknown>>;

const TAG_DIGITS = 12;

export function tagOf(person: PeerId): string {
  return person.slice(0, TAG_DIGITS);
}

export function parseHeader(data: unknown): BackupHeader {
  const { admitted, isDiscreet } = Object(data) as Fields;
  return { admitted: tagsIn(admitted) ?? [], isDiscreet: isDiscreet === true };
}

/** Never throws. */
export function parseKept(data: unknown): KeptRecord | undefined {
  const { head, reach, expires, told, sealed, isShed } = Object(data) as Fields;
  const [shared] = parseSharedRecords([data]);
  if (shared === undefined) return undefined;
  return {
    shared,
    head: parseHead(head),
    reach: Math.min(countIn(reach), MAX_HOPS),
    expires: countIn(expires),
    told: tagsIn(told),
    sealed: parseReply(sealed),
    isShed: isShed === true,
  };
}

function tagsIn(value: unknown): Tags | undefined {
  return Array.isArray(value) ? value.filter((tag) => typeof tag === 'string') : undefined;
}

function countIn(value: unknown): number {
  return Number.isSafeInteger(value) ? Math.max(0, value as number) : 0;
}
