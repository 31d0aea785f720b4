/** Signs statements as docs/protocol/membership.md says, with keys that follow from the names of the devices. */
import { createHash, createPrivateKey, createPublicKey, sign, type KeyObject } from 'node:crypto';
import { encodePayload } from '../../../../../src/marks/payload-cbor-codec.ts';

export const NONE = Buffer.alloc(0);

export function sha256(...parts: readonly (string | Uint8Array)[]): Buffer {
  return parts.reduce((hash, part) => hash.update(part), createHash('sha256')).digest();
}

export function seedOf(name: string): Buffer {
  return sha256(`hearsay test device ${name}`);
}

function privateKeyOf(name: string): KeyObject {
  // The PKCS #8 header of an Ed25519 seed (RFC 8410).
  const key = Buffer.concat([Buffer.from('302e020100300506032b657004220420', 'hex'), seedOf(name)]);
  return createPrivateKey({ key, format: 'der', type: 'pkcs8' });
}

export function publicKeyOf(name: string): Buffer {
  return createPublicKey(privateKeyOf(name)).export({ format: 'der', type: 'spki' }).subarray(-32);
}

export const CREATOR = publicKeyOf('Ann');
export const GROUP_SECRET = sha256('hearsay test group');
/** A signature covers these bytes, and then the payload. */
export const SIGNING_CONTEXT = Buffer.concat([
  Buffer.from('hearsay/3 statement signature\0'),
  sha256('hearsay/3 group name\0', CREATOR, GROUP_SECRET),
]);

export interface Grant {
  readonly id: Buffer;
  /** The name of its device. */
  readonly name: string;
  readonly device: Buffer;
  readonly isKey: boolean;
  /** The highest `count` that its person has used. */
  readonly clock: { count: number };
}

export interface Signed {
  readonly id: Buffer;
  readonly place: Grant;
  readonly fields: Readonly<Record<string, unknown>>;
  readonly bytes: Buffer;
}

/** The statements of one group, which Ann has created. */
export class Scribe {
  readonly ann: Grant = { id: NONE, name: 'Ann', device: CREATOR, isKey: false, clock: { count: 0 } };
  readonly grants: Grant[] = [this.ann];
  readonly signed: Signed[] = [];

  /** @returns the statement's id */
  say(place: Grant, type: string, given: Record<string, unknown> = {}): Buffer {
    place.clock.count += 1;
    const fields = { type, place: place.id, count: place.clock.count, ...given };
    const payload = encodePayload(fields);
    const signature = sign(null, Buffer.concat([SIGNING_CONTEXT, payload]), privateKeyOf(place.name));
    const bytes = Buffer.concat([place.device, signature, payload]);
    this.signed.push({ id: sha256(bytes), place, fields, bytes });
    return sha256(bytes);
  }

  /** The ids of all statements so far at these grants. */
  saidAt(...places: readonly Grant[]): Buffer[] {
    return this.signed.filter(({ place }) => places.includes(place)).map(({ id }) => id);
  }

  invite(place: Grant, name: string, given: Record<string, unknown> = {}): Grant {
    const device = publicKeyOf(name);
    const id = this.say(place, 'add', { device, isOwn: false, name, reign: NONE, ...given });
    const clock = given['isOwn'] === true ? place.clock : { count: 0 };
    const grant = { id, name, device, isKey: given['isKey'] === true, clock };
    this.grants.push(grant);
    return grant;
  }

  /** Claims another device, which agrees. */
  link(place: Grant, name: string): Grant {
    const grant = this.invite(place, name, { isOwn: true });
    this.say(grant, 'agree');
    return grant;
  }

  remove(place: Grant, target: Grant, keeps: readonly Buffer[] = this.saidAt(target), last: number = 0): Buffer {
    return this.say(place, 'remove', { grant: target.id, keeps, last });
  }

  /** By default in the creator's reign, and without effect. */
  charter(place: Grant, given: Record<string, unknown>): Buffer {
    return this.say(place, 'charter', { ...TERMS, replaces: [], ...given });
  }

  succession(place: Grant, owner: Grant, given: Record<string, unknown>): Buffer {
    return this.say(place, 'succession', { ...TERMS, owner: owner.id, ...given });
  }
}

const TERMS = { reign: NONE, admins: [], inviters: 'members', keeps: [], voids: [] };
