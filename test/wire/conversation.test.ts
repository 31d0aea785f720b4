/**
 * What is on the wire stays as it is. These are conversations that two nodes had, one for each version, with all their
 * keys. Code that reads something else in them, or writes other bytes, speaks another protocol. New kinds of messages
 * do no harm. To record one in the newest version, for instance with such a kind in it:
 *
 *     RECORD=1 npm test -- test/wire/conversation
 */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { afterEach, describe, expect, jest, test } from '@jest/globals';
import { concat } from '../../src/base/util/concat.ts';
import { primitives } from '../../src/base/crypto/index.ts';
import { contextOf, type GroupCredentials } from '../../src/extensions/groups/keys/group-credentials.ts';
import {
  authorOf,
  bodyOf,
  hasValidSignature,
  Keyring,
  signed,
  type EnvelopeUse,
} from '../../src/extensions/groups/keys/keyring.ts';
import { protocolOf } from '../../src/extensions/groups/protocol-versions.ts';
import type { Entry } from '../../src/extensions/groups/messages/message-log.ts';
import { ephemeralOf, packetOf, syncMessagesOf } from '../../src/extensions/groups/messages/wire-format-codecs.ts';
import { encodePayload } from '../../src/marks/payload-cbor-codec.ts';
import { issueCertificate } from '../../src/transport/channel/static-key-certificate.ts';
import { FrameCipher, REKEY_AFTER } from '../../src/transport/channel/channel.ts';
import { ChannelFrameReader, ChannelFrameWriter } from '../../src/transport/channel/frames.ts';
import {
  AnsweringSide,
  DiallingSide,
  type HandshakeSide,
  type HandshakeStep,
  type Party,
} from '../../src/transport/channel/handshake.ts';
import { VERSION } from '../../src/transport/channel/version-negotiation.ts';
import { identityFromSeed, type Identity } from '../../src/transport/identity.ts';
import { fromJson, readMessage, toJson, writeMessage, type Said } from './meaning.ts';
import type { Keys, Name, Sent } from './record.ts';

interface Recorded {
  readonly nowMs: number;
  readonly keys: Keys;
  /** The messages of the transport. Bob dials, and the first three are the handshake. */
  readonly sent: readonly Sent[];
}

interface Conversation extends Recorded {
  /** The node messages in them. */
  readonly said: readonly (readonly [Name, Said])[];
  /** What members of a group sealed in those. */
  readonly sealed: readonly unknown[];
}

type Done = HandshakeStep & { readonly type: 'done' };
type Sealed = readonly [EnvelopeUse, Uint8Array];

const FIXTURES = new URL('../fixtures/', import.meta.url);
const fileOf = (version: number): URL => new URL(`conversation-${version}.json`, FIXTURES);
const bytesOf = (hex: string): Uint8Array => new Uint8Array(Buffer.from(hex, 'hex'));
const hexOf = (bytes: Uint8Array = new Uint8Array(0)): string => Buffer.from(bytes).toString('hex');
const identityOf = (keys: Keys, name: Name): Identity => identityFromSeed(bytesOf(keys[name].identity));
/** Decides what the system's random source gives next. */
const draw = (bytes: Uint8Array): unknown => jest.spyOn(primitives(), 'randomBytes').mockReturnValueOnce(bytes);
afterEach(() => void jest.restoreAllMocks());

/** @returns what both sides send, and their ciphers */
function shakeHands({ nowMs, keys, sent }: Recorded): {
  readonly sent: readonly Sent[];
  readonly ends: Readonly<Record<Name, Done>>;
} {
  const party = (name: Name): Party => {
    const [identity, staticSecret] = [identityOf(keys, name), bytesOf(keys[name].static)];
    return {
      self: identity.id,
      network: { id: 'hearsay', key: undefined },
      staticSecret,
      certificate: issueCertificate(identity, primitives().x25519PublicKey(staticSecret), nowMs),
    };
  };
  const take = <Type extends HandshakeStep['type']>(
    side: HandshakeSide,
    message: Uint8Array,
    type: Type,
  ): HandshakeStep & { readonly type: Type } => {
    const step = side.receive(message, nowMs);
    expect(step).toMatchObject({ type });
    return step as HandshakeStep & { readonly type: Type };
  };
  // The hello begins with the number of versions that Bob's node spoke then, and those.
  const [count = 0, ...rest] = bytesOf(sent[0]?.[1] ?? '');
  const bob = new DiallingSide(party('bob'), identityOf(keys, 'ann').id, Uint8Array.from(rest.slice(0, count)));
  const ann = new AnsweringSide(party('ann'));
  draw(bytesOf(keys.bob.ephemeral));
  const hello = bob.hello();
  draw(bytesOf(keys.ann.ephemeral));
  const { message: answer } = take(ann, hello, 'reply');
  const done = take(bob, answer, 'done');
  const last = done.message ?? new Uint8Array(0);
  return {
    sent: [
      ['bob', hexOf(hello)],
      ['ann', hexOf(answer)],
      ['bob', hexOf(last)],
    ],
    ends: { bob: done, ann: take(ann, last, 'done') },
  };
}

/** Reads everything that was sent. @returns the node messages, and all bytes made anew */
function readAll(recorded: Recorded): {
  readonly messages: readonly (readonly [Name, Uint8Array])[];
  readonly again: readonly Sent[];
} {
  const { sent, ends } = shakeHands(recorded);
  const [messages, again]: [(readonly [Name, Uint8Array])[], Sent[]] = [[], [...sent]];
  const way = (from: Done, to: Done) => ({
    sealing: new FrameCipher(from.send, REKEY_AFTER),
    opening: new FrameCipher(to.receive, REKEY_AFTER),
    reader: new ChannelFrameReader(),
  });
  const ways = { ann: way(ends.ann, ends.bob), bob: way(ends.bob, ends.ann) };
  for (const [from, hex] of recorded.sent.slice(sent.length)) {
    const { sealing, opening, reader } = ways[from];
    const frame = opening.open(bytesOf(hex));
    const read = frame && reader.read(frame);
    if (!read?.ok) throw new Error(`Cannot read ${hex}: ${read?.reason}`);
    const writer = new ChannelFrameWriter((made) => again.push([from, hexOf(sealing.seal(made))]));
    for (const one of read.inbound) {
      if (!(one instanceof Uint8Array)) writer.addControl(one);
      else {
        messages.push([from, one]);
        writer.addMessage(one);
      }
    }
    writer.end();
  }
  return { messages, again };
}

/** Finds what a group's members sealed, and the secret that the newcomer gets. */
function findSealed(said: Conversation['said']): {
  readonly credentials: GroupCredentials;
  readonly rules: number;
  readonly ring: Keyring;
  readonly sealed: readonly Sealed[];
} {
  interface Marked {
    readonly mark?: string;
    readonly payload?: unknown;
    readonly records?: readonly Marked[];
  }
  const marked = said
    .map(([, message]) => fromJson(message) as Marked)
    .flatMap((message) => [message, ...(message.records ?? [])]);
  const credentials = marked.find(({ mark }) => mark === 'welcome')?.payload as GroupCredentials;
  const { secret, rules = 1 } = credentials;
  const sealed = marked.flatMap(({ mark, payload }) =>
    mark === 'said' || mark === 'now' || mark === 'sync' ? [[mark, payload as Uint8Array] as const] : [],
  );
  return { credentials, rules, ring: new Keyring(secret, rules), sealed };
}

/** @returns what a member says in sealed bytes, and the same bytes made anew */
function openSealed(
  [use, bytes]: Sealed,
  { credentials, rules, ring }: ReturnType<typeof findSealed>,
  keys: Keys,
): { readonly says: unknown; readonly again: Uint8Array | undefined } {
  const content = ring.open(use, bytes) ?? new Uint8Array(0);
  draw(bytes.slice(8, 20));
  if (use === 'sync') {
    const messages = syncMessagesOf(content);
    const says = toJson(messages.length === 1 ? { use, message: messages[0] } : { use, messages });
    return { says, again: ring.seal(use, packetOf(messages.map((message) => encodePayload(message)))) };
  }
  const context = contextOf(credentials, use === 'said' ? 'message' : 'ephemeral');
  // Under v3, the signature covers only a message's header.
  if (use === 'said' && rules > 2) {
    const [{ author, number, data }] = protocolOf({ rules }).messages.entriesIn([content], [context]) as [Entry];
    return { says: toJson({ use, author, number, data }), again: ring.seal(use, content) };
  }
  const [author, body] = [authorOf(content), bodyOf(content)];
  expect([
    hasValidSignature([context], content),
    use === 'said' ? protocolOf({ rules }).messages.entryOf(content) : ephemeralOf(content),
  ]).toEqual([true, expect.objectContaining({ author })]);
  const identity = identityOf(keys, author === identityOf(keys, 'ann').id ? 'ann' : 'bob');
  return {
    says: toJson({ use, author, body }),
    again: ring.seal(
      use,
      signed(author, (message) => identity.sign(concat([context, message])), body),
    ),
  };
}

if (process.env['RECORD'] !== undefined) {
  const recorded = await (await import('./record.ts')).record();
  const said = readAll(recorded).messages.map(([from, bytes]) => [from, readMessage(bytes, recorded.nowMs)] as const);
  const group = findSealed(said);
  const sealed = group.sealed.map((one) => openSealed(one, group, recorded.keys).says);
  const lines = Object.entries({ ...recorded, said, sealed }).map(
    ([name, value]) =>
      `"${name}": ${Array.isArray(value) ? `[\n${value.map((one) => JSON.stringify(one)).join(',\n')}\n]` : JSON.stringify(value)}`,
  );
  writeFileSync(fileOf(VERSION), `{\n${lines.join(',\n')}\n}\n`);
}

const versions = readdirSync(FIXTURES).flatMap((name) => /^conversation-(\d+)\.json$/.exec(name)?.[1] ?? []);

describe.each(versions)('a conversation in version %s', (version) => {
  const recorded = JSON.parse(readFileSync(fileOf(Number(version)), 'utf8')) as Conversation;
  const { nowMs, keys, sent, said, sealed } = recorded;

  test('with the same keys, both ends send the same handshake and the same frames', () => {
    expect(readAll(recorded).again).toEqual(sent);
  });

  test('every message says the same, and has the same bytes', () => {
    const { messages } = readAll(recorded);
    expect(messages.map(([from, bytes]) => [from, readMessage(bytes, nowMs)])).toEqual(said);
    expect(said.map(([from, message]) => hexOf(writeMessage(message, identityOf(keys, from))))).toEqual(
      messages.map(([, bytes]) => hexOf(bytes)),
    );
  });

  test('what members of a group sign and seal says the same, and has the same bytes', () => {
    const group = findSealed(said);
    const opened = group.sealed.map((one) => openSealed(one, group, keys));
    expect(opened.map(({ says }) => says)).toEqual(sealed);
    expect(opened.map(({ again }) => hexOf(again))).toEqual(group.sealed.map(([, bytes]) => hexOf(bytes)));
  });
});
