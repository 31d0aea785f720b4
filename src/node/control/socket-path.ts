/** The path and the request size limit of a node's control socket, for both server and client. */
import { join, relative } from 'node:path';
import { expect } from '../../base/errors.ts';

/**
 * The most bytes in one request on the control socket. A request's longest field, an invite, has at most 6,000
 * characters.
 */
export const MAX_REQUEST_BYTES = 16_384;

/** The longest path of a Unix socket. macOS allows the least: 104 bytes with the final zero. */
const MAX_PATH_BYTES = 103;

/**
 * The path of the control socket in a node's directory, absolute or relative, whichever is shorter. It is in the
 * database's folder, which only its owner can enter.
 * @throws HearsayError `HEARSAY_BAD_CONFIG` if both forms are too long for a socket
 */
export function controlPath(dir: string): string {
  const path = join(dir, 'db', 'control.sock');
  const shorter = relative('', path);
  const shortest = Buffer.byteLength(shorter) < Buffer.byteLength(path) ? shorter : path;
  const rule = `to be a shorter path: that of its control socket may have ${MAX_PATH_BYTES} bytes`;
  expect(Buffer.byteLength(shortest) <= MAX_PATH_BYTES, '--dir', rule, dir);
  return shortest;
}

/**
 * Whether an argument is meant as an invite link, even a malformed one, and not as the name of a group or a peer id.
 */
export function isMeantAsLink(text: string): boolean {
  return /hearsay(:|%3a)|:\/\//i.test(text);
}
