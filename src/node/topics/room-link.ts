/** The names of rooms, as they stand in links: `room-`, and then 128 random bits and a checksum in hex. */
import { primitives } from '../../base/crypto/index.ts';
import { expect, HearsayError } from '../../base/errors.ts';
import { readHex } from '../../base/ids.ts';

const SECRET_BYTES = 16;
/** An editor may have turned the hyphen into a dash, which is gone by then. */
const ROOM = /room-?([0-9a-f]{32})([0-9a-f]{4})/g;
/** The largest prime of 16 bits. Its remainder changes with any one digit, and with a swap of two adjacent ones. */
const MODULUS = 65_521n;

/**
 * The room that a link names, or a new room if `link` is empty or only `#`. The result serves as the app's name, as
 * `dir`, and as the part of a link behind `#`. Anybody who has it can enter the room. Capitals, percent-encoding, line
 * breaks, invisible characters and text around the name do no harm.
 * @throws HearsayError `HEARSAY_BAD_DATA` if the link is damaged, or names no room or several
 * @category Basics
 * @example
 * const room = roomOf(location.hash);
 * history.replaceState(null, '', `#${room}`);
 */
export function roomOf(link: string = ''): string {
  expect(typeof link === 'string', 'link', 'to be a string, such as `location.hash`', typeof link);
  if (link === '' || link === '#') {
    const secret = readHex(primitives().randomBytes(SECRET_BYTES), 0, SECRET_BYTES);
    return `room-${secret}${checksumOf(secret)}`;
  }
  const [room, ...others] = new Set(roomsIn(link));
  if (room !== undefined && others.length === 0) return room;
  // The link is a secret, so the error does not quote it.
  const [value, message] =
    room === undefined
      ? ['damaged', 'This link to a room is incomplete or damaged. Copy the whole link again.']
      : ['several', 'This text has links to several rooms. Copy only one of them.'];
  throw new HearsayError('HEARSAY_BAD_DATA', { field: 'link', message, value });
}

function roomsIn(link: string): string[] {
  // `decodeURIComponent` would throw at a stray `%` in the text around the link.
  const decoded = link.replace(/%([0-9a-f]{2})/gi, (_, hex: string) => String.fromCharCode(parseInt(hex, 16)));
  const visible = decoded.replace(/[^!-~]/g, '').toLowerCase();
  return [...visible.matchAll(ROOM)].flatMap(([, secret = '', checksum]) =>
    checksum === checksumOf(secret) ? `room-${secret}${checksum}` : [],
  );
}

function checksumOf(secret: string): string {
  return (BigInt(`0x${secret}`) % MODULUS).toString(16).padStart(4, '0');
}
