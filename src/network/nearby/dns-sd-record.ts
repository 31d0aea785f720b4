/**
 * The DNS-SD service record that a node announces on its LAN. It has a random instance name and a port. It may also
 * have a salted hash of the peer id, by which pals recognise the node, hashes of the names of its topics, by which
 * their other members recognise it, and the user's display name. The format is in docs/protocol/friends.md#nearby.
 * Sans-I/O.
 */
import { isPersonName } from '../../marks/name-validation.ts';

/** Topic tags in one announcement (our choice: they fit into one TXT string). */
export const MAX_TAGS = 16;
/** The service type of DNS-SD. */
export const SERVICE = '_hearsay._tcp.local';

export interface Announcement {
  /** The name of this announcement in DNS-SD (its service instance name): 16 random hex digits. */
  readonly id: string;
  readonly port: number;
  /** The blinded peer id: 16 hex digits of salt and 16 of a hash. Only peers that know the id can recognise it. */
  readonly disguise?: string | undefined;
  /** 16 topic tags of 8 hex digits. Members of a topic or group recognise its tag; to others all look random. */
  readonly members?: readonly string[] | undefined;
  /** The user's display name, present only while the user searches the LAN for new people. */
  readonly name?: string | undefined;
}

/** A DNS-SD service instance: its name, SRV port and TXT strings. */
export interface Service {
  /** The full instance name: `<id>._hearsay._tcp.local`. */
  readonly name: string;
  readonly port: number;
  readonly text: readonly string[];
}

export function serviceOf({ id, port, disguise, members, name }: Announcement): Service {
  return {
    name: `${id}.${SERVICE}`,
    port,
    text: [
      ...(disguise === undefined ? [] : [`pal=${disguise}`]),
      ...(members === undefined ? [] : [`in=${members.join('')}`]),
      ...(name === undefined ? [] : [`name=${name}`]),
    ],
  };
}

/** Parses a service instance. @returns `undefined` if it is not a hearsay announcement */
export function readService({ name, port, text }: Service): Announcement | undefined {
  const [, id] = /^([0-9a-f]{16})\._hearsay\._tcp\.local$/.exec(name) ?? [];
  if (id === undefined || !Number.isInteger(port) || port < 1 || port > 65_535) return undefined;
  return {
    id,
    port,
    disguise: field(text, /^pal=([0-9a-f]{32})$/),
    members: field(text, /^in=([0-9a-f]{128})$/)?.match(/.{8}/g) ?? undefined,
    name: text.flatMap((item) => (item.startsWith('name=') ? item.slice('name='.length) : [])).find(isPersonName),
  };
}

function field(text: readonly string[], form: RegExp): string | undefined {
  return text.map((item) => form.exec(item)?.[1]).find((value) => value !== undefined);
}
