/** The files of the pages, as the build made them. */
import { readFile } from 'node:fs/promises';
import { BUILT_PAGES } from '../../paths.ts';

/** Nothing from elsewhere, nothing inline, in nobody's frame. */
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

/** A tab that is a node itself dials its friends, wherever they are, and has their files in memory. */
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

/** @param name of the page, whose script and HTML have that name. @returns by path */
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
