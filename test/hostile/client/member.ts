/** Joins a group by its link, and then signs and seals whatever an attack wants. */
import { createCipheriv, createDecipheriv, createHash, randomBytes, sign } from 'node:crypto';
import { message, rumor, TOPIC_BYTES, u32 } from './messages.ts';
import { sha256 } from './noise.ts';
import { decode, encode } from './payload.ts';
import { Peer, type DialOptions } from './peer.ts';

/** The author and the signature stand before the payload. */
const SIGNATURE_END = 96;
const PART_BYTES = 48 * 1024;
/** The version of the group protocol that this client speaks. */
const RULES = 2;

interface Difference {
  readonly type: string;
  readonly name?: string;
  readonly bytes?: Buffer;
}

function tag(use: string): string {
  return `hearsay/${RULES} ${use}\0`;
}

type Use = 'said' | 'now' | 'sync';

export class Member {
  readonly peer: Peer;
  /** The name of the group's agent. */
  readonly topic: string;
  readonly #secret: Buffer;
  /** What stands before everything that she signs. */
  readonly #context: Buffer;

  /** Redeems the link as its inviter's friend, and asks for the group. */
  static async accept(link: string, name: string, options: DialOptions = {}): Promise<Member> {
    const bytes = Buffer.from(new URL(link).searchParams.get('i') ?? '', 'base64url');
    const { addresses, token } = decode(bytes.subarray(64)) as {
      readonly addresses: readonly string[];
      readonly token: Buffer;
    };
    const peer = await Peer.dial(addresses[0] ?? '', options);
    await peer.hey();
    await peer.ask('pals', 'pals-redeem', { token });
    const { sub, refused } = await peer.watch(
      'groups',
      `/welcome/${token.toString('hex')}/${encodeURIComponent(name)}/${RULES}`,
    );
    if (refused !== '') throw new Error(refused);
    const { rest } = await peer.next('Fact', ({ number }) => number === sub);
    const { creator, secret } = decode(rest.subarray(1 + (rest[0] ?? 0))) as {
      readonly creator: string;
      readonly secret: Buffer;
    };
    return new Member(peer, Buffer.from(creator, 'hex'), secret);
  }

  private constructor(peer: Peer, creator: Buffer, secret: Buffer) {
    this.peer = peer;
    this.#secret = secret;
    this.topic = `group/${sha256(tag('group'), creator, secret).toString('hex', 0, 24)}`;
    this.#context = Buffer.concat([Buffer.from(tag('group signature')), sha256(tag('group name'), creator, secret)]);
  }

  get id(): string {
    return this.peer.keys.id.toString('hex');
  }

  signed(body: unknown, keys = this.peer.keys): Buffer {
    const payload = encode(body);
    return Buffer.concat([keys.id, sign(null, Buffer.concat([this.#context, payload]), keys.secret), payload]);
  }

  seal(use: Use, content: Buffer): Buffer {
    const key = this.#keyFor(use);
    const nonce = randomBytes(12);
    const cipher = createCipheriv('chacha20-poly1305', key, nonce, { authTagLength: 16 });
    cipher.setAAD(Buffer.from(use), { plaintextLength: content.length });
    return Buffer.concat([
      sha256(tag('group key id'), key).subarray(0, 8),
      nonce,
      cipher.update(content),
      cipher.final(),
      cipher.getAuthTag(),
    ]);
  }

  open(use: Use, sealed: Buffer): Buffer {
    const cipher = createDecipheriv('chacha20-poly1305', this.#keyFor(use), sealed.subarray(8, 20), {
      authTagLength: 16,
    });
    cipher.setAAD(Buffer.from(use), { plaintextLength: sealed.length - 36 });
    cipher.setAuthTag(sealed.subarray(-16));
    return Buffer.concat([cipher.update(sealed.subarray(20, -16)), cipher.final()]);
  }

  /** A Rumor of the group, to send. */
  rumor(use: 'said' | 'now', content: Buffer): Buffer {
    return rumor(this.topic, use, encode(this.seal(use, content)), 14);
  }

  /** A Poke about differences, to send. */
  sync(data: unknown): Buffer {
    return this.peer.poke(this.topic, 'sync', encode(this.seal('sync', encode(data))));
  }

  /** Waits until the other side wants a replica. */
  async asked(name: string): Promise<void> {
    await this.#hears('want', name);
  }

  /** The hash of the statement that let her in. */
  async place(): Promise<string> {
    await this.peer.send(this.sync({ type: 'want', name: 'roll', summary: [] }));
    const { bytes } = await this.#hears('give', 'roll');
    const added = (decode(bytes!) as readonly Buffer[]).find(
      (one) => (decode(one.subarray(SIGNATURE_END)) as { readonly device?: string }).device === this.id,
    );
    return createHash('sha256').update(added!).digest('hex').slice(0, 32);
  }

  async #hears(type: string, name: string): Promise<Difference> {
    let found: Difference | undefined;
    await this.peer.next('Poke', ({ rest }) => {
      const payload = rest.subarray(TOPIC_BYTES + 1 + (rest[TOPIC_BYTES] ?? 0));
      if (!rest.subarray(0, TOPIC_BYTES).equals(this.peer.theirTopic(this.topic))) return false;
      found = decode(this.open('sync', decode(payload) as Buffer)) as Difference;
      return found.type === type && found.name === name;
    });
    return found!;
  }

  async give(name: string, difference: Buffer): Promise<void> {
    const of = Math.ceil(difference.length / PART_BYTES);
    for (let part = 0; part < of; part += 1)
      await this.peer.send(
        this.sync({
          type: 'give',
          name,
          part,
          of,
          bytes: difference.subarray(part * PART_BYTES, (part + 1) * PART_BYTES),
        }),
      );
  }

  /** Sends rumors, as many at a time as the other side likes. @param sub from {@link Peer.heardOn} */
  async publish(sub: number, rumors: readonly Buffer[]): Promise<void> {
    for (let at = 0; at < rumors.length; at += 100) {
      await this.peer.send(message('Rumors', u32(sub), ...rumors.slice(at, at + 100)));
      await this.peer.settled();
    }
  }

  /** Nobody was removed. */
  #keyFor(use: Use): Buffer {
    return sha256(tag(use === 'sync' ? 'group sync' : 'group key'), this.#secret);
  }
}
