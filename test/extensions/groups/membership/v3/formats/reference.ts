/**
 * A second implementation of the derived keys, names and encrypted formats of group protocol v3. It follows
 * docs/protocol on node:crypto, and imports nothing of the product.
 */
import {
  createCipheriv,
  createDecipheriv,
  createHash,
  createPrivateKey,
  createPublicKey,
  diffieHellman,
  scryptSync,
  sign,
  type KeyObject,
} from 'node:crypto';
import { decode, encode } from '../../../../../hostile/client/payload.ts';
import { fileOf, type Implementation, type Input } from './inputs.ts';

/** Text is UTF-8. */
type Part = string | Uint8Array;
type Group = Pick<Input<'names'>, 'creator' | 'secret'>;

const NONE = Buffer.alloc(0);
const ZERO_NONCE = Buffer.alloc(12);

const bytes = (text: string): Buffer => Buffer.from(text, 'hex');
const hex = (value: Buffer): string => value.toString('hex');
const join = (...parts: readonly Part[]): Buffer => Buffer.concat(parts.map((part) => Buffer.from(part)));
const sha256 = (...parts: readonly Part[]): Buffer =>
  createHash('sha256')
    .update(join(...parts))
    .digest();
const shortHash = (value: Part): string => hex(sha256(value)).slice(0, 32);

function aead(key: Buffer, nonce: Buffer, associated: Part, plaintext: Buffer): Buffer {
  const cipher = createCipheriv('chacha20-poly1305', key, nonce, { authTagLength: 16 });
  cipher.setAAD(join(associated), { plaintextLength: plaintext.length });
  return join(cipher.update(plaintext), cipher.final(), cipher.getAuthTag());
}

/** The headers are those of PKCS #8 (RFC 8410). */
function privateKey(curve: 'ed25519' | 'x25519', secret: Buffer): KeyObject {
  const header = `302e020100300506032b65${curve === 'ed25519' ? '70' : '6e'}04220420`;
  return createPrivateKey({ key: join(bytes(header), secret), format: 'der', type: 'pkcs8' });
}

function publicKey(key: KeyObject): Buffer {
  return createPublicKey(key).export({ format: 'der', type: 'spki' }).subarray(-32);
}

// groups.md

function derive(tag: string, { creator, secret }: Group): Buffer {
  return sha256(`${tag}\0`, bytes(creator), bytes(secret));
}

export const agentName = (group: Group): string => `group/${hex(derive('hearsay/3 group', group)).slice(0, 48)}`;
const groupId = (group: Group): string => shortHash(`hearsay/1 group id ${agentName(group)}`);

function context(kind: string, group: Group): Buffer {
  return join(`hearsay/3 ${kind} signature\0`, derive('hearsay/3 group name', group));
}

function signedValue(kind: string, group: Group, seed: Buffer, value: unknown): Buffer {
  const [key, payload] = [privateKey('ed25519', seed), encode(value)];
  return join(publicKey(key), sign(null, join(context(kind, group), payload), key), payload);
}

function envelope(key: Buffer, nonce: Buffer, use: string, content: Buffer): Buffer {
  return join(keyId(key), nonce, aead(key, nonce, use, content));
}

// keys.md

function groupKey({ secret }: Group, epochSecrets: readonly string[]): Buffer {
  const inOrder = epochSecrets.map(bytes).sort((a, b) => Buffer.compare(sha256(a), sha256(b)));
  return sha256('hearsay/3 group key\0', bytes(secret), ...inOrder);
}

const syncKey = ({ secret }: Group): Buffer => sha256('hearsay/3 group sync\0', bytes(secret));
const keyId = (key: Buffer): Buffer => sha256('hearsay/3 group key id\0', key).subarray(0, 8);

// keepers.md

const k = (use: string, key: Buffer, name: string = ''): Buffer => sha256(`hearsay/1 keeper ${use}\0`, key, name);

// friends.md

const linkId = (token: string): Buffer => sha256('hearsay/1 invite token', bytes(token));

function inviteLink({ seed, addresses, token, expiresMs }: Input<'invite' | 'anyMemberLink'>, more: object): string {
  const key = privateKey('ed25519', bytes(seed));
  const body = encode({ inviter: publicKey(key), addresses, token: bytes(token), expiresMs, ...more });
  return `hearsay:invite?v=2&i=${join(sign(null, join('hearsay/2 invite\0', body), key), body).toString('base64url')}`;
}

// backup.md

const BACKUP_HEADER = 'hearsay-backup-1\n';

function backupKey(words: string, salt: Buffer): Buffer {
  return scryptSync(words, salt, 32, { N: 2 ** 17, r: 8, p: 1, maxmem: 2 ** 28 });
}

/** @returns the decoded content @throws if the file is damaged, or the words are wrong */
export function openBackup(file: Buffer, words: string): unknown {
  if (file.toString('utf8', 0, 17) !== BACKUP_HEADER || !sha256(file.subarray(0, -32)).equals(file.subarray(-32)))
    throw new Error('This is no intact backup.');
  const key = backupKey(words, file.subarray(17, 33));
  const decipher = createDecipheriv('chacha20-poly1305', key, ZERO_NONCE, { authTagLength: 16 });
  const ciphertext = file.subarray(33, -48);
  decipher.setAAD(join(BACKUP_HEADER), { plaintextLength: ciphertext.length }).setAuthTag(file.subarray(-48, -32));
  return decode(join(decipher.update(ciphertext), decipher.final()));
}

/** The data of a message of messages.md, or `undefined` if it has no content. */
export function dataOf(message: Buffer): unknown {
  const tail = message.subarray(message[96] === 0x58 ? 98 + message[97]! : 99 + message.readUInt16BE(97));
  return tail[0] === 0 ? decode(tail.subarray(17)) : undefined;
}

export const REFERENCE: Implementation = {
  names: (input) => ({
    agentName: agentName(input),
    topic: hex(sha256(`hearsay/1 topic\0${input.network}\0`, agentName(input))),
    groupId: groupId(input),
    statementContext: hex(context('statement', input)),
    messageContext: hex(context('message', input)),
    ephemeralContext: hex(context('ephemeral', input)),
    mapContext: hex(context('map', input)),
  }),

  envelope(input) {
    const key = input.use === 'sync' ? syncKey(input) : groupKey(input, input.epochSecrets);
    const sealed = envelope(key, bytes(input.nonce), input.use, bytes(input.content));
    return { key: hex(key), keyId: hex(keyId(key)), envelope: hex(sealed) };
  },

  messages(input) {
    const headerOf = (number: number, commitment: Buffer, link: Buffer, ...change: readonly unknown[]): Buffer =>
      signedValue('message', input, bytes(input.seed), encode([number, input.at, commitment, link, number, ...change]));
    const commit = (salted: Buffer): Buffer => sha256('hearsay/3 content\0', salted);
    const text = join(bytes(input.salts[0]!), encode(input.text));
    const editedText = join(bytes(input.salts[1]!), encode(input.editedText));
    const first = headerOf(1, commit(text), NONE);
    const [id, hash] = [`${input.creator}/0000000000000001`, hex(sha256(first))];
    const second = headerOf(2, commit(editedText), sha256(first), [id, false, hash]);
    const takeBack = headerOf(3, NONE, sha256(second), [id, true, hash]);
    const log = [join(first, '\x01', takeBack), join(second, '\x01', takeBack), takeBack] as const;
    return {
      id,
      hash,
      message: hex(join(first, '\x00', text)),
      edit: hex(join(second, '\x00', editedText)),
      takeBack: hex(takeBack),
      erasedMessage: hex(log[0]),
      erasedEdit: hex(log[1]),
      logDifference: hex(encode([bytes(input.creator), ...log.map((message) => message.subarray(32))])),
    };
  },

  ephemeral: (input) => ({
    signed: hex(signedValue('ephemeral', input, bytes(input.seed), [input.kind, input.number, input.text])),
  }),

  map(input) {
    const entries: Buffer[] = [];
    for (const [i, map] of input.keys.entries()) {
      const proof = i === input.keys.length - 1 && { others: shortHash(encode(entries.map(shortHash).sort())) };
      const entry = { map, value: input.values[i], count: 1, number: i + 1, ...proof };
      entries.push(signedValue('map', input, bytes(input.seed), entry));
    }
    return { entries: entries.map(hex) };
  },

  hello(input) {
    const hello = { type: 'hello', hash: shortHash(encode({ roll: [], secrets: [], log: {} })), status: null };
    return { envelope: hex(envelope(syncKey(input), bytes(input.nonce), 'sync', encode(hello))) };
  },

  shelf(input) {
    const shelfKey = k('shelf', input.isAtMember ? syncKey(input) : groupKey(input, input.epochSecrets), input.keeper);
    const chainKey = k('chain', shelfKey, input.replica);
    const sealed = (nonce: Buffer, content: Buffer): Buffer => join(nonce, aead(chainKey, nonce, 'keeper', content));
    const item = sealed(bytes(input.nonces[0]!), join('\x00', Buffer.alloc(16), '\x00\x01', bytes(input.difference)));
    return {
      shelfId: hex(k('name', shelfKey).subarray(0, 16)),
      chainKey: hex(chainKey),
      chainId: hex(k('name', chainKey).subarray(0, 8)),
      item: hex(item),
      tip: shortHash(item),
      sealedSummary: hex(sealed(bytes(input.nonces[1]!), encode([shortHash(item), input.summary]))),
      mark: hex(sha256(k('mark', chainKey), encode(input.summary)).subarray(0, 8)),
    };
  },

  logItem(input) {
    const chainKey = k('chain', k('shelf', groupKey(input, []), input.keeper), 'log');
    const plaintext = join('\x02', bytes(input.firstTip ?? '00'.repeat(16)), bytes(input.content));
    const salt = shortHash(join('hearsay/1 keeper salt\0', chainKey, plaintext));
    const nonce = sha256('hearsay/1 keeper uploader\0', input.creator, salt).subarray(0, 12);
    return { salt, item: hex(join(nonce, aead(chainKey, nonce, 'keeper', plaintext))) };
  },

  letter({ receiverSecret, ephemeralSecret, epochSecret }) {
    const tag = 'hearsay/3 letter\0';
    const receiver = privateKey('x25519', bytes(receiverSecret));
    const ephemeral = privateKey('x25519', bytes(ephemeralSecret));
    const shared = diffieHellman({ privateKey: ephemeral, publicKey: createPublicKey(receiver) });
    const key = sha256(tag, publicKey(ephemeral), publicKey(receiver), shared);
    const box = join(publicKey(ephemeral), aead(key, ZERO_NONCE, tag, encode([bytes(epochSecret)])));
    return { receiverKey: hex(publicKey(receiver)), key: hex(key), letter: hex(box) };
  },

  fileName({ size }) {
    const [content, chunk] = [fileOf(size), 256 * 1_024];
    const starts = Array.from({ length: Math.ceil(size / chunk) }, (_, i) => i * chunk);
    const hashList = join(...starts.map((at) => sha256(content.subarray(at, at + chunk))));
    return { hashList: hex(hashList), file: `${hex(sha256(hashList))}-${size}` };
  },

  keptFile({ keeper, file, key, part, content }) {
    const fileKey = sha256('hearsay/1 kept file\0', keeper, file, key);
    const nonce = Buffer.alloc(12);
    nonce.writeUInt32BE(part);
    const item = aead(fileKey, nonce, NONE, bytes(content));
    return { fileKey: hex(fileKey), shelfId: shortHash(join(fileKey, 'name')), item: hex(item) };
  },

  parcel({ form, key, content }) {
    if (form === 1) return { parcel: hex(aead(bytes(key), ZERO_NONCE, NONE, bytes(content))) };
    const cipher = createCipheriv('aes-256-gcm', bytes(key), ZERO_NONCE);
    return { parcel: hex(join(cipher.update(bytes(content)), cipher.final(), cipher.getAuthTag())) };
  },

  invite: (input) => ({
    linkId: hex(linkId(input.token)),
    link: inviteLink(input, { name: input.name, for: input.for }),
  }),

  anyMemberLink(input) {
    const { token, places, expiresMs } = input;
    const seeds = Array.from({ length: places }, (_, i) => sha256('hearsay/2 link key\0', bytes(token), Buffer.of(i)));
    const keys = seeds.map((seed) => publicKey(privateKey('ed25519', seed)));
    const say = (seed: Buffer, body: object): Buffer => signedValue('statement', input, seed, body);
    const add = { type: 'add', isOwn: false, reign: NONE };
    const terms = { isKey: true, name: 'link', expiresMs, link: linkId(token) };
    const grant = say(bytes(input.seed), { ...add, place: NONE, count: 1, device: keys[0], ...terms });
    const place = sha256(grant);
    const newcomer = { device: bytes(input.newcomer), name: input.newcomerName };
    const admission = say(seeds[0]!, { ...add, place, count: 2, ...newcomer });
    const goodbye = say(seeds[0]!, {
      type: 'remove',
      place,
      count: 3,
      grant: place,
      keeps: [sha256(admission)],
      last: 0,
    });
    const members = [[bytes(input.creator)]];
    const group = { id: bytes(groupId(input)), rules: 3, places, grant, isGuest: false, members };
    return {
      linkKeys: keys.map(hex),
      grant: hex(grant),
      link: inviteLink(input, { for: 'any-member', group }),
      admission: hex(admission),
      goodbye: hex(goodbye),
    };
  },

  deviceGroup: (input) => ({
    agentName: `group/${hex(derive('hearsay/2 group', input)).slice(0, 48)}`,
    context: hex(join('hearsay/2 me signature\0', derive('hearsay/2 me name', input))),
    covered: hex(sha256('hearsay/2 covered group\0', input.friend, input.groupId)).slice(0, 12),
  }),

  backup(input) {
    const [spare, salt, { creator, name }] = [bytes(input.spare), bytes(input.salt), input];
    const claim = { device: publicKey(privateKey('ed25519', spare)), isOwn: true, name: 'backup', reign: NONE };
    const add = signedValue('statement', input, bytes(input.seed), { type: 'add', place: NONE, count: 1, ...claim });
    const agree = signedValue('statement', input, spare, { type: 'agree', place: sha256(add), count: 2 });
    const group = { creator, secret: bytes(input.secret), rules: 3, person: creator };
    const saved = {
      groups: { [`group/${input.groupName}`]: encode(group) },
      [agentName(input)]: { roll: encode([add, agree]) },
    };
    const book = encode({ version: 1, entries: [], topics: [] });
    const content = encode({
      dataFormat: 7,
      backup: { groupProtocol: 3, content: { name, spare, saved, pals: [], book } },
    });
    const key = backupKey(input.words, salt);
    const body = join(BACKUP_HEADER, salt, aead(key, ZERO_NONCE, BACKUP_HEADER, content));
    return { content: hex(content), key: hex(key), file: hex(join(body, sha256(body))) };
  },
};
