/**
 * The public `wsTransport`, which validates its options and calls this platform's implementation. A plain re-export
 * would not do: TypeScript projects with legacy module resolution do not find the types behind `#ws`.
 */
import { wsTransport as ofPlatform } from '#ws';
import { expectFunction, expectOptions } from '../../base/argument-checks.ts';
import { expect } from '../../base/errors.ts';
import { parseIpRange } from '../address/ip.ts';
import type { Transport } from '../transport.ts';
import type { WsTransportOptions } from './options.ts';

const KNOWN: readonly (keyof WsTransportOptions)[] = [
  'tls',
  'headers',
  'page',
  'origins',
  'proxies',
  'hasEdgeProxy',
  'maxSockets',
  'maxSocketsPerAddress',
  'onRefused',
];

/**
 * The default transport: WebSockets, for `ws://` and `wss://` addresses. You need it only to set options. Throws
 * `HEARSAY_BAD_CONFIG` for an invalid option.
 * @category Networks
 * @example createNode({ dir, listen: 'wss://0.0.0.0:443', transports: [wsTransport({ tls: { cert, key } })] })
 * @throws HearsayError `HEARSAY_BAD_CONFIG`
 */
export function wsTransport(options: WsTransportOptions = {}): Transport {
  expectOptions(options, KNOWN);
  const { tls, page, onRefused, origins = [], proxies = [] } = options;
  // A falsy option counts as absent, because programs write conditions such as `tls: isPublic && certificates`.
  if (tls) expectOptions(tls, ['cert', 'key', 'ca'], 'tls');
  if (page) expectFunction('page', page);
  if (onRefused) expectFunction('onRefused', onRefused);
  const isText = (value: unknown): boolean => typeof value === 'string';
  // `includes` of a single string would match every part of it, so that becomes a list.
  const listOf = (field: string, given: readonly string[]): readonly string[] => {
    const list = [given].flat();
    expect(list.every(isText), field, 'to be a list of strings', given);
    return list;
  };
  for (const proxy of listOf('proxies', proxies))
    expect(parseIpRange(proxy) !== undefined, 'proxies', 'to list IP addresses, or ranges such as 10.0.0.0/8', proxy);
  return ofPlatform({ ...options, origins: listOf('origins', origins), proxies: listOf('proxies', proxies) });
}
