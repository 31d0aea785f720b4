/** Loads the pages' built files, and defines their HTTP security headers. */
import { readFile } from 'node:fs/promises';
import { BUILT_PAGES } from '../../package-paths.ts';

/** The base Content Security Policy: no foreign resources, no inline code, and no framing. */
const POLICY =
  "default-src 'none'; script-src 'self'; style-src 'self'; font-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

const SAFE = {
  'Referrer-Policy': 'no-referrer',
  'X-Content-Type-Options': 'nosniff',
  'Cross-Origin-Resource-Policy': 'same-origin',
  'Cache-Control': 'no-store',
};

export const HEADERS: Readonly<Record<string, string>> = {
  ...SAFE,
  'Content-Security-Policy': `${POLICY}; img-src 'self' data:; media-src 'self'; connect-src 'self'`,
  'Cross-Origin-Opener-Policy': 'same-origin',
};

/** The friend page's headers. Its node dials peers anywhere, and shows attachments from `blob:` URLs. */
export const FRIEND_HEADERS: Readonly<Record<string, string>> = {
  ...SAFE,
  'Content-Security-Policy': `${POLICY}; img-src 'self' data: blob:; media-src 'self' blob:; connect-src 'self' ws: wss:`,
};

const TYPES: Readonly<Record<string, string>> = {
  html: 'text/html; charset=utf-8',
  js: 'text/javascript; charset=utf-8',
  css: 'text/css; charset=utf-8',
  woff2: 'font/woff2',
  svg: 'image/svg+xml',
  txt: 'text/plain; charset=utf-8',
};
const SHARED = ['page.css', 'font.woff2', 'icon.svg', 'licences.txt'];

export interface PageFile {
  readonly type: string;
  readonly body: Uint8Array;
}

/** @param name the base name of the page's script and HTML @returns the files, by URL path */
export async function pageFiles(
  name: 'page' | 'friend',
  folder: URL = BUILT_PAGES,
): Promise<ReadonlyMap<string, PageFile>> {
  const files = [`${name}.html`, `${name}.js`, ...SHARED];
  const read = files.map(async (file): Promise<readonly [string, PageFile]> => {
    const body = await readFile(new URL(file, folder));
    return [file === `${name}.html` ? '/' : `/${file}`, { type: TYPES[file.split('.')[1]!]!, body }];
  });
  return new Map(await Promise.all(read));
}
