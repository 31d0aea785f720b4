/**
 * What a node announces in its network: a random name, a port, and perhaps a disguise for pals and a name for people.
 * docs/protocol/friends.md has the format. Pure.
 */
import { isPersonName } from '../../marks/names.ts';

/** Topics that one announcement names (our choice: they fit into one text of it). */
export const MAX_TAGS = 16;
/** The service type of DNS-SD. */
export const SERVICE = '_hearsay._tcp.local';

export interface Announcement {
  /** 16 random hex digits. */
  readonly id: string;
  readonly port: number;
  /** 16 hex digits of salt and 16 of a hash. Peers who know our id recognise it, and for others it is noise. */
  readonly disguise?: string | undefined;
  /** 16 tags of 8 hex digits. Members of a topic or a group recognise theirs, and the others are noise. */
  readonly members?: readonly string[] | undefined;
  /** The name that our user wants to be called, while looking for people. */
  readonly name?: string | undefined;
}

/** A service as DNS-SD has it. */
export interface Service {
  /** Its whole name: `<id>._hearsay._tcp.local`. */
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

/** @returns `undefined` if the service is not in our format */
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
