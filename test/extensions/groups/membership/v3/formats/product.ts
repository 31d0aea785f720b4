/** Generates docs/protocol/formats.json with the product's code, whose random bytes come from each input. */
import { jest } from '@jest/globals';
import { primitives } from '../../../../../../src/base/crypto/index.ts';
import { chunksIn, HashList } from '../../../../../../src/extensions/groups/files/file-chunker.ts';
import { seal as sealTransfer } from '../../../../../../src/extensions/groups/files/transfer-encryption.ts';
import {
  contextOf,
  idOfGroup,
  topicOf,
  type GroupCredentials,
} from '../../../../../../src/extensions/groups/keys/group-credentials.ts';
import { GroupCore } from '../../../../../../src/extensions/groups/core/group-core.ts';
import { KEEP_ALL } from '../../../../../../src/extensions/groups/messages/retention.ts';
import type { KeeperSyncPort } from '../../../../../../src/extensions/groups/keepers/client/keeper-sync-port.ts';
import { KeeperSync } from '../../../../../../src/extensions/groups/keepers/client/keeper-sync.ts';
import { fileCipherFor } from '../../../../../../src/extensions/groups/attachments/keeper-files.ts';
import { boxPublicKeyOf, sealBox } from '../../../../../../src/extensions/groups/keys/sealed-box.ts';
import { keysFrom, writeGroupPart } from '../../../../../../src/extensions/groups/invites/any-member/link-format.ts';
import {
  granting,
  keyGrantIn,
  redemption,
} from '../../../../../../src/extensions/groups/invites/any-member/link-statements.ts';
import { idOf } from '../../../../../../src/extensions/groups/messages/message-log.ts';
import type { EventOutcome } from '../../../../../../src/extensions/groups/core/event-outcome.ts';
import {
  openOwn,
  sealOwn,
} from '../../../../../../src/extensions/groups/keepers/redaction/replaceable-item-encryption.ts';
import {
  hashOfMessage,
  Keyring,
  signed,
  type EnvelopeUse,
} from '../../../../../../src/extensions/groups/keys/keyring.ts';
import { topicOf as wireTopicOf } from '../../../../../../src/runtime/host/broadcast-registry.ts';
import type { PeerId } from '../../../../../../src/base/ids.ts';
import { hashOfItem } from '../../../../../../src/extensions/keepers/server/item-hash.ts';
import type { Put } from '../../../../../../src/extensions/keepers/wire.ts';
import { DEFAULT_NODE_LIMITS } from '../../../../../../src/base/limits.ts';
import { dataIn, encodePayload } from '../../../../../../src/marks/payload-cbor-codec.ts';
import { payloadOf } from '../../../../../../src/extensions/devices/backup/backup-content.ts';
import { encryptBackup } from '../../../../../../src/extensions/devices/backup/backup-file.ts';
import { admitOffline, membersOf } from '../../../../../../src/extensions/groups/invites/offline-device-admission.ts';
import { groupTag } from '../../../../../../src/extensions/devices/friend-device-revocation.ts';
import { tokenHash } from '../../../../../../src/pals/invite-table.ts';
import { createInvite, type InvitePurpose } from '../../../../../../src/pals/invite-link.ts';
import { identityFromSeed } from '../../../../../../src/transport/identity.ts';
import { publicKeyOf } from '../vectors-scribe.ts';
import { fileOf, INPUTS, outputOf, type Format, type Implementation, type Input } from './inputs.ts';

const bytes = (text: string): Uint8Array => new Uint8Array(Buffer.from(text, 'hex'));
const hex = (value: Uint8Array): string => Buffer.from(value).toString('hex');

type Author = Pick<Input<'hello'>, 'creator' | 'secret' | 'seed'>;

function groupOf({ creator, secret }: Omit<Author, 'seed'>): GroupCredentials {
  return { creator: creator as PeerId, secret: bytes(secret), rules: 3 };
}

/**
 * Runs product code that draws these random values, each at the first draw of its length.
 * @returns also the key of its first encryption, which the product shows nowhere else
 */
async function drawing<T>(randoms: readonly string[], run: () => T | Promise<T>): Promise<{ result: T; key: string }> {
  const left = randoms.map(bytes);
  const draws = jest.spyOn(primitives(), 'randomBytes').mockImplementation((length) => {
    const at = left.findIndex((one) => one.length === length);
    return at < 0 ? new Uint8Array(length) : left.splice(at, 1)[0]!;
  });
  const seals = jest.spyOn(primitives(), 'seal');
  try {
    const result = await run();
    return { result, key: hex(seals.mock.calls[0]?.[0] ?? new Uint8Array(0)) };
  } finally {
    draws.mockRestore();
    seals.mockRestore();
  }
}

/** The core of the creator's device in a new group. @returns runs one event of it */
function coreOf(input: Author, nowMs: number = 0): (run: (core: GroupCore) => unknown) => EventOutcome {
  const identity = identityFromSeed(bytes(input.seed));
  const saved = new Map<string, unknown>();
  const device = { our: identity.id, saved, limits: DEFAULT_NODE_LIMITS, sign: identity.sign.bind(identity) };
  const profile = { person: identity.id, name: 'Ann' };
  const core = new GroupCore(device, nowMs, groupOf(input), profile, KEEP_ALL, () => new Uint8Array(32));
  return (run) => core.during(nowMs, () => void run(core));
}

function statementBy(input: Author, body: object): Uint8Array {
  const identity = identityFromSeed(bytes(input.seed));
  return signed(identity.id, (payload) => identity.sign(Buffer.concat([contextOf(groupOf(input)), payload])), body);
}

/** The keys of a group whose creator has published these secrets side by side. */
function ringOf(input: Author, epochSecrets: readonly string[] = []): Keyring {
  const group = groupOf(input);
  const ring = new Keyring(group.secret, 3);
  const statements = epochSecrets.map(bytes).map((secret, i) => {
    ring.add(secret);
    const origin = { place: new Uint8Array(0), count: i + 1 };
    return statementBy(input, { type: 'secret', ...origin, hash: bytes(ring.hashOf(secret)), replaces: [] });
  });
  ring.use(membersOf(group, group.creator, statements).secrets);
  return ring;
}

/** The difference that a new member gets when it asks for the whole log. */
function logOf(input: Author, during: ReturnType<typeof coreOf>): Uint8Array {
  const [ring, newcomer] = [ringOf(input), publicKeyOf('Ben').toString('hex') as PeerId];
  during((core) => core.membership.admit(newcomer, false, 'Ben'));
  const want = ring.seal('sync', encodePayload({ type: 'want', name: 'log', summary: null }))!;
  const { unicasts: told } = during((core) => core.neighbours.received(newcomer, want));
  return (dataIn(ring.open('sync', told[0]!.sealed)) as { bytes: Uint8Array }).bytes;
}

/** The first `put` of a member who finds an empty store. */
function firstPut(input: Input<'shelf'>): Put {
  const [ring, keeper] = [ringOf(input, input.epochSecrets), input.keeper as PeerId];
  const store = input.isAtMember ? ring.storeAtMember(keeper) : ring.storeAtKeeper(keeper)!;
  const puts: Put[] = [];
  const port: Partial<KeeperSyncPort> = {
    our: input.creator as PeerId,
    isGroupMember: () => input.isAtMember,
    mayBegin: () => true,
    wants: () => true,
    storeAt: () => store,
    hashOf: hashOfItem,
    encode: (value) => encodePayload(value),
    decode: dataIn,
    follow: () => undefined,
    put: (_keeper, put) => void puts.push(put),
  };
  const keeperSync = new KeeperSync(port as KeeperSyncPort, []);
  keeperSync.add(input.replica, {
    summary: () => input.summary,
    lacks: () => false,
    missing: () => bytes(input.difference),
    merge: () => false,
  });
  keeperSync.use([keeper], 0);
  keeperSync.linked(store.id);
  keeperSync.receivedState(store.id, { isClosed: false, chains: {} }, 0);
  return puts[0]!;
}

const PRODUCT: Implementation = {
  names(input) {
    const group = groupOf(input);
    const kinds = ['statement', 'message', 'ephemeral', 'map'] as const;
    return {
      agentName: topicOf(group),
      topic: wireTopicOf(input.network, topicOf(group)),
      groupId: idOfGroup(group),
      ...Object.fromEntries(kinds.map((kind) => [`${kind}Context`, hex(contextOf(group, kind))])),
    };
  },

  async envelope(input) {
    const ring = ringOf(input, input.epochSecrets);
    const { result, key } = await drawing([input.nonce], () =>
      ring.seal(input.use as EnvelopeUse, bytes(input.content))!,
    );
    return { key, keyId: hex(result.subarray(0, 8)), envelope: hex(result) };
  },

  async messages(input) {
    const [during, author] = [coreOf(input, input.at), input.creator as PeerId];
    const stored = ({ saves }: EventOutcome, number: number): Uint8Array =>
      (new Map(saves).get(`m/${author}/${number}`) as [number, Uint8Array])[1];
    const { result } = await drawing(input.salts, () => {
      const sent = during((core) => core.append({ data: input.text }));
      const message = stored(sent, 1);
      const target = { id: idOf(author, 1), hash: hashOfMessage(message) };
      const edited = during((core) =>
        core.append({ data: input.editedText, changes: { ...target, isTakenBack: false } }),
      );
      const erased = during((core) => core.append({ data: null, changes: { ...target, isTakenBack: true } }));
      return {
        ...target,
        message: hex(message),
        edit: hex(stored(edited, 2)),
        takeBack: hex(stored(erased, 3)),
        erasedMessage: hex(stored(erased, 1)),
        erasedEdit: hex(stored(erased, 2)),
        logDifference: hex(logOf(input, during)),
      };
    });
    return result;
  },

  ephemeral(input) {
    const { published } = coreOf(input, input.number)((core) => core.sendEphemeral(input.kind, input.text));
    return { signed: hex(ringOf(input).open('now', published[0]![1])!) };
  },

  map(input) {
    const values = Object.fromEntries(input.keys.map((key, i) => [key, input.values[i]]));
    const saves = new Map(coreOf(input)((core) => core.map.put(values)).saves);
    return { entries: input.keys.map((key) => hex(saves.get(`map/${input.creator}/${key}`) as Uint8Array)) };
  },

  async hello(input) {
    const during = coreOf(input);
    const { result } = await drawing([input.nonce], () => during((core) => core.sync.met('0'.repeat(64) as PeerId)));
    return { envelope: hex(result.unicasts[0]!.sealed) };
  },

  async shelf(input) {
    const { result: put, key } = await drawing(input.nonces, () => firstPut(input));
    const { shelf: shelfId, chain: chainId, item, summary, mark } = put;
    return {
      shelfId,
      chainKey: key,
      chainId,
      item: hex(item),
      tip: hashOfItem(item),
      sealedSummary: hex(summary),
      mark,
    };
  },

  logItem(input) {
    const [chain, our] = [
      ringOf(input)
        .storeAtKeeper(input.keeper as PeerId)!
        .chain('log'),
      input.creator as PeerId,
    ];
    const item = sealOwn(chain, our, { item: bytes(input.content), tip: input.firstTip });
    return { salt: openOwn(chain, our, item)!.salt, item: hex(item) };
  },

  async letter({ receiverSecret, ephemeralSecret, epochSecret }) {
    const to = boxPublicKeyOf(bytes(receiverSecret));
    const [content, { sealedBoxTag: letterTag }] = [
      encodePayload([bytes(epochSecret)]),
      new Keyring(new Uint8Array(32), 3),
    ];
    const { result, key } = await drawing([ephemeralSecret], () => sealBox(to, content, letterTag));
    return { receiverKey: hex(to), key, letter: hex(result!) };
  },

  async fileName({ size }) {
    const list = new HashList();
    for await (const chunk of chunksIn(fileOf(size))) await list.add(chunk);
    const { file, hashes } = await list.end();
    return { hashList: hex(hashes), file };
  },

  async keptFile({ keeper, file, key: attachmentKey, part, content }) {
    const sealed = fileCipherFor(keeper as PeerId, { file, key: attachmentKey, size: 0, name: '', type: '' });
    const { result, key } = await drawing([], () => sealed.seal(part, bytes(content)));
    return { fileKey: key, shelfId: sealed.storeId, item: hex(result) };
  },

  async parcel({ form, key, content }) {
    const [, pieces] = await sealTransfer(form, bytes(key), bytes(content));
    return { parcel: hex(Buffer.concat(pieces)) };
  },

  invite({ seed, addresses, token, expiresMs, name, for: purpose }) {
    const options = { identity: identityFromSeed(bytes(seed)), addresses, token: bytes(token), expiresMs, name };
    return { linkId: tokenHash(bytes(token)), link: createInvite({ ...options, for: purpose as InvitePurpose }) };
  },

  anyMemberLink(input) {
    const { addresses, expiresMs, places } = input;
    const [group, identity, token] = [groupOf(input), identityFromSeed(bytes(input.seed)), bytes(input.token)];
    const keys = keysFrom(token, places);
    const terms = { link: bytes(tokenHash(token)), expiresMs };
    const [body] = granting(membersOf(group, identity.id, []), keys[0]!.id, terms);
    const grant = statementBy(input, body!);
    const members = [{ id: identity.id, addresses }];
    const part = writeGroupPart({ id: idOfGroup(group), rules: 3, places, grant, isGuest: false, members });
    const newcomer = { device: input.newcomer as PeerId, name: input.newcomerName };
    const [admission, goodbye] = redemption(contextOf(group), keyGrantIn(grant)!, newcomer, (m) => keys[0]!.sign(m));
    return {
      linkKeys: keys.map(({ id }) => id),
      grant: hex(grant),
      link: createInvite({ identity, token, expiresMs, for: 'any-member', ...part }),
      admission: hex(admission!),
      goodbye: hex(goodbye!),
    };
  },

  deviceGroup(input) {
    const group = { ...groupOf(input), rules: 2, purpose: 'me' };
    const covered = groupTag(input.friend as PeerId, input.groupId);
    return { agentName: topicOf(group), context: hex(contextOf(group)), covered };
  },

  async backup(input) {
    const [group, spare] = [groupOf(input), bytes(input.spare)];
    const statements = admitOffline([], group, identityFromSeed(bytes(input.seed)), identityFromSeed(spare), 'backup');
    const saved = {
      groups: { [`group/${input.groupName}`]: encodePayload({ ...group, person: group.creator }) },
      [topicOf(group)]: { roll: encodePayload(statements) },
    };
    const book = encodePayload({ version: 1, entries: [], topics: [] });
    const content = payloadOf({ name: input.name, spare, saved, pals: [], book });
    const { result, key } = await drawing([input.salt], () => encryptBackup(content, input.words));
    return { content: hex(content), key, file: hex(result) };
  },
};

/** The text of the file. */
export async function formatVectors(): Promise<string> {
  const file: Record<string, object[]> = {};
  for (const [format, inputs] of Object.entries(INPUTS))
    for (const input of inputs)
      (file[format] ??= []).push({ input, output: await outputOf(PRODUCT, format as Format, input) });
  return `${JSON.stringify(file, null, 1)}\n`;
}
