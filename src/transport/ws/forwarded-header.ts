/** The HTTP header with which one instance of a relay passes a dial on to another: `<token> <page|node> <caller>`. */
import { timingSafeEqual } from 'node:crypto';
import type { Visitor } from '../transport.ts';

export const FORWARDED_HEADER = 'hearsay-forwarded';

export type Caller = Pick<Visitor, 'remoteHost' | 'isPage'>;

/** @param token the receiver's, which only its fellow instances know */
export function forwardedHeader(token: string, { remoteHost, isPage }: Caller): string {
  return `${token} ${isPage === true ? 'page' : 'node'} ${remoteHost}`;
}

/** @returns `undefined` unless the header has the token, since anybody can send it */
export function forwardedCaller(header: unknown, token: string | undefined): Caller | undefined {
  if (typeof header !== 'string' || token === undefined) return undefined;
  const [shown = '', kind, remoteHost = ''] = header.split(' ');
  const actual = Buffer.from(shown);
  const expected = Buffer.from(token);
  if (actual.length !== expected.length || !timingSafeEqual(actual, expected)) return undefined;
  return { remoteHost, isPage: kind === 'page' };
}
