/**
 * Presents a group's membership log, key secrets and message log as replicas for anti-entropy and keepers.
 * docs/protocol/anti-entropy.md has their summaries and deltas.
 */
import { concat } from '../../../base/util/concat.ts';
import { encodePayload, viewsIn } from '../../../marks/payload-cbor-codec.ts';
import { entriesFor, gapsFor, summaryWith, type LogUploadPort } from '../messages/log-upload.ts';
import type { Entry, MessageLog } from '../messages/message-log.ts';
import type { MembershipLog } from '../membership/membership-log.ts';
import { AUTHOR_BYTES, hasValidSignature, type Keyring } from '../keys/keyring.ts';
import { isRecord } from './summaries.ts';
import type { PartialReplica, Replica, SetReplica } from './anti-entropy.ts';
import { listOf } from '../messages/wire-format-codecs.ts';

/** The most statements merged from one delta: more than 256 devices need. Each costs a signature check. */
const MAX_STATEMENTS = 2_048;
/** The most bytes in one encoded delta. A delta has to hold a message of 1 MiB, or the statements of all members. */
const MAX_PACKED_BYTES: number = 4 * 2 ** 20;

/**
 * The membership statements, as two replicas. `more` has those that were signed under protocol v1.
 * @param merge adds statements, and returns whether anything changed
 */
export function membershipReplicas(
  members: MembershipLog,
  contexts: readonly Uint8Array[],
  merge: (signed: readonly Uint8Array[]) => boolean,
): { readonly membership: Replica; readonly more: Replica } {
  const replica = (isOfV1: boolean): SetReplica => {
    return {
      isSet: true,
      // An empty `more` has no summary, and so is no part of the hash of all summaries.
      summary: () => {
        const ours = members.signed(isOfV1);
        return isOfV1 && ours.size === 0 ? undefined : [...ours.keys()];
      },
      lacks: (theirs) => idsOf(theirs).some((id) => !members.knows(id)),
      missing: (theirs, maxBytes) => {
        const isWanted = wantedBy(theirs);
        const list = [...members.signed(isOfV1)].flatMap(([id, signed]) => (isWanted(id) ? [signed] : []));
        // `roll` is never cut, since a grant counts only together with the grants above it.
        return packed(isOfV1 ? upTo(maxBytes, list) : list);
      },
      merge: (bytes) => {
        const fresh = listOf(bytes).filter((one) => !members.has(members.idOf(one)));
        const isChanged = merge(fresh.slice(0, MAX_STATEMENTS).filter((one) => hasValidSignature(contexts, one)));
        members.noteReceived(fresh.map((one) => members.idOf(one)));
        return isChanged;
      },
    };
  };
  return { membership: replica(false), more: replica(true) };
}

/** The secrets of key rotations that the membership log names. @param changed called when there is a new secret */
export function secretsReplica(members: MembershipLog, ring: Keyring, changed: () => void): SetReplica {
  const missing = (): readonly string[] => members.secrets.filter((hash) => !ring.has(hash));
  return {
    isSet: true,
    summary: () => members.secrets.filter((hash) => ring.has(hash)),
    lacks: (theirs) => missing().some((hash) => idsOf(theirs).includes(hash)),
    missing: (theirs) => packed(ring.secrets(members.secrets.filter(wantedBy(theirs)))),
    merge: (bytes) => {
      const isNew = ring.addNamed(listOf(bytes), members.secrets);
      if (isNew) changed();
      return isNew;
    },
  };
}

/**
 * The message log as a replica.
 * @param read decodes and verifies received messages
 * @param take stores one, and returns whether it was new
 */
export function logReplica(
  log: MessageLog,
  read: (list: readonly Uint8Array[]) => readonly Entry[],
  take: (entry: Entry) => boolean,
): Replica {
  return {
    summary: () => log.summary(),
    lacks: (theirs) => log.lacks(theirs),
    missing: (theirs, maxBytes) => packed(withoutAuthors(log.missing(theirs, maxBytes))),
    merge: (bytes) => read(withAuthors(listOf(bytes, viewsIn))).filter(take).length > 0,
  };
}

/** The same for keepers, which get a long log in another order. */
export function keptLogReplica(
  port: LogUploadPort & { readonly apps: { readonly isComplete: boolean } },
  replica: Replica,
  read: (list: readonly Uint8Array[]) => readonly Entry[],
): PartialReplica {
  const { our, log, apps } = port;
  return {
    ...replica,
    missing: (theirs, maxBytes) => packed(withoutAuthors(entriesFor(port, theirs, maxBytes))),
    summaryAfter: (theirs, maxBytes) => summaryWith(port, theirs, entriesFor(port, theirs, maxBytes)),
    everLacks: (theirs) => log.lacks(theirs, true),
    isShortOf: (theirs) => !apps.isComplete || log.authorsAhead(theirs).some((author) => author !== our),
    gapsFor: (theirs) => gapsFor(port, theirs),
    overlaps: (delta) => {
      const firsts = listOf(delta).filter((one, i, all) => [one.length, all[i - 1]?.length].includes(AUTHOR_BYTES));
      return read(withAuthors(firsts)).some(({ author, number }) => number <= log.high(author));
    },
  };
}

/** Encodes the messages of a delta, which names each author once, ahead of that author's messages. */
function withoutAuthors(entries: readonly Entry[]): readonly Uint8Array[] {
  return entries.flatMap(({ author, signed }, i) =>
    (entries[i - 1]?.author === author ? [] : [signed.subarray(0, AUTHOR_BYTES)]).concat(signed.subarray(AUTHOR_BYTES)),
  );
}

function withAuthors(list: readonly Uint8Array[]): readonly Uint8Array[] {
  let author = new Uint8Array(0);
  return list.flatMap((one) => {
    if (one.length !== AUTHOR_BYTES) return [concat([author, one])];
    author = Uint8Array.from(one);
    return [];
  });
}

/** Tests whether a member needs an id. Its summary is a list of the ids it has, or a record of those it wants. */
export function wantedBy(theirs: unknown): (id: string) => boolean {
  if (isRecord(theirs)) return (id) => Object.hasOwn(theirs, id);
  const known = new Set(idsOf(theirs));
  return (id) => !known.has(id);
}

export function idsOf(theirs: unknown): readonly string[] {
  if (isRecord(theirs)) return Object.keys(theirs);
  return Array.isArray(theirs) ? theirs.filter((id): id is string => typeof id === 'string') : [];
}

/** The longest prefix of the list that fits into `maxBytes`, but at least the first element. */
function upTo(maxBytes: number, list: readonly Uint8Array[]): readonly Uint8Array[] {
  let bytes = 0;
  return list.filter((one, i) => {
    bytes += one.length;
    return i === 0 || bytes <= maxBytes;
  });
}

function packed(list: readonly Uint8Array[]): Uint8Array | undefined {
  return list.length === 0 ? undefined : encodePayload(list, MAX_PACKED_BYTES);
}
