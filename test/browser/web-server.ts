/** Serves pages whose scripts are bundled from the sources. */
import { createServer, type RequestListener } from 'node:http';
import { createServer as createHttpsServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { basename } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));

export interface WebServer {
  readonly port: number;
  /** The paths of all requests so far. */
  readonly requested: readonly string[];
  close(): void;
}

/** The packaged Chromium has hardly any fonts, and dies when it has to find out how wide an input is. */
const PAGE = '<!doctype html><style>input { width: 9em }</style><script type="module" src="/page.js"></script>';

const entriesIn = (root: string) => ({ hearsay: `${root}src/index.ts`, 'hearsay/gossip': `${root}src/gossip.ts` });

const OPTIONS = {
  tsconfig: `${ROOT}config/tsconfig.browser.json`,
  alias: entriesIn(ROOT),
  bundle: true,
  format: 'esm',
  write: false,
  logLevel: 'silent',
} as const;

/** A script for a browser. It can import both entry points. @param root has the sources, and ends with a slash */
export async function bundle(source: string, root: string = ROOT): Promise<string> {
  const sources = { tsconfig: `${root}config/tsconfig.browser.json`, alias: entriesIn(root) };
  const stdin = { contents: source, resolveDir: root };
  const { outputFiles } = await build({ ...OPTIONS, ...sources, stdin, nodePaths: [`${ROOT}node_modules`] });
  return outputFiles[0]!.text;
}

/** As {@link bundle}, with code splitting. @returns `/page.js` and its chunks, by path */
export async function bundleInChunks(source: string): Promise<Record<string, string>> {
  const stdin = { contents: source, resolveDir: ROOT };
  const { outputFiles } = await build({ ...OPTIONS, stdin, splitting: true, outdir: '/', entryNames: 'page' });
  return Object.fromEntries(outputFiles.map(({ path, text }) => [`/${basename(path)}`, text]));
}

/** @param scripts by path. `/` is a page that loads `/page.js`. @param tls to serve them over https */
export async function serve(
  scripts: Readonly<Record<string, string>>,
  tls?: { readonly cert: string; readonly key: string },
): Promise<WebServer> {
  const requested: string[] = [];
  const answer: RequestListener = ({ url = '' }, response) => {
    requested.push(url);
    const script = scripts[url];
    const found = url.split('?')[0] === '/' || script !== undefined;
    response.writeHead(found ? 200 : 404, { 'Content-Type': script === undefined ? 'text/html' : 'text/javascript' });
    response.end(script ?? (found ? PAGE : ''));
  };
  const server = tls === undefined ? createServer(answer) : createHttpsServer(tls, answer);
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  return {
    port: (server.address() as AddressInfo).port,
    requested,
    close: () => {
      server.close();
      server.closeAllConnections();
    },
  };
}
