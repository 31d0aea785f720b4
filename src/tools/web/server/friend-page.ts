/**
 * Serves the friend page, which runs a node in the browser of an invited friend, also on a phone. Anybody may load the
 * page: it contains no secret, and gives no control over the node that serves it.
 */
import { expectMethods, expectObject } from '../../../base/argument-checks.ts';
import type { HearsayNode } from '../../../full/hearsay-node.ts';
import type { WebRequest, WebResponse } from '../../../transport/ws/options.ts';
import { PAGE_PROBE_PATH } from '../../../transport/ws/page-probe-path.ts';
import { FRIEND_HEADERS, pageFiles, type PageFile } from './static-files.ts';

const ANSWER_MS = 2_000;

let files: Promise<ReadonlyMap<string, PageFile>> | undefined;

/**
 * Serves the friend page at the node's listen address, for the QR code of `showPage`. A friend who opens it with an
 * invite needs only a browser.
 * @beta
 * @example createNode({ dir, listen: 'ws://0.0.0.0:7700', transports: [wsTransport({ page: friendPage })] })
 */
export function friendPage(request: WebRequest, response: WebResponse): void {
  expectObject('request', request);
  expectMethods('response', response, 'the response of an HTTP server', 'writeHead', 'end');
  const { url = '/' } = request;
  files ??= pageFiles('friend');
  files.then(
    (found) => {
      const file = found.get(url.replace(/\?.*/, ''));
      response.writeHead(file === undefined ? 404 : 200, {
        ...FRIEND_HEADERS,
        'Content-Type': file?.type ?? 'text/plain',
      });
      response.end(file?.body ?? 'Nothing here.');
    },
    () => {
      files = undefined;
      response.writeHead(500, { 'Content-Type': 'text/plain' });
      response.end('The files of this page are missing. Build hearsay again.');
    },
  );
}

/** The friend page's URL at the first address that serves it. Each is probed, since an app may serve its own page. */
export async function friendPageOf({ addresses }: Pick<HearsayNode, 'addresses'>): Promise<string | undefined> {
  for (const address of addresses) {
    const page = /^ws(s?:\/\/[^/#]+)/.exec(address)?.[1];
    if (page === undefined) continue;
    const response = await fetch(`http${page}${PAGE_PROBE_PATH}`, {
      method: 'HEAD',
      signal: AbortSignal.timeout(ANSWER_MS),
    }).catch(() => undefined);
    if (response?.ok === true) return `http${page}/`;
  }
  return undefined;
}
