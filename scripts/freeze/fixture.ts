/**
 * A fixture is two files in test/frozen/data/<release>:
 * - `<name>.json` has the time of freezing, and the contents as the writing release saw them or was given them.
 * - `<name>.br` has a folder under Brotli: one line of JSON with each file's path and size, then their bytes.
 */
import { mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import { brotliCompressSync, brotliDecompressSync, constants } from 'node:zlib';

export interface Fixture<Expected> {
  /** In milliseconds since 1970. A test starts its clock here, so that nothing in the fixture has expired. */
  readonly frozenAt: number;
  readonly expected: Expected;
}

/** Also right for the bundle of this script, which lies in build/freeze. */
export const DATA: string = fileURLToPath(new URL('../../test/frozen/data', import.meta.url));
/** LevelDB's diagnostics, which name paths of the machine. */
const DIAGNOSTICS = /(^|\/)LOG(\.old)?$/;

/** @param folder no process may write to it meanwhile */
export function packFixture(release: string, name: string, folder: string, expected: unknown): void {
  const paths = readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .map((path) => path.replaceAll(sep, '/'))
    .filter((path) => statSync(join(folder, path)).isFile() && !DIAGNOSTICS.test(path))
    .sort();
  const files = paths.map((path) => ({ path, bytes: readFileSync(join(folder, path)) }));
  const header = `${JSON.stringify(files.map(({ path, bytes }) => [path, bytes.length]))}\n`;
  const archive = Buffer.concat([Buffer.from(header), ...files.map(({ bytes }) => bytes)]);
  const params = { [constants.BROTLI_PARAM_LGWIN]: constants.BROTLI_MAX_WINDOW_BITS };
  const fixture: Fixture<unknown> = { frozenAt: Date.now(), expected };
  mkdirSync(join(DATA, release), { recursive: true });
  writeFileSync(join(DATA, release, `${name}.br`), brotliCompressSync(archive, { params }));
  writeFileSync(join(DATA, release, `${name}.json`), `${JSON.stringify(fixture, undefined, 1)}\n`);
}

/** Writes the fixture's files into a folder. */
export function unpackFixture<Expected>(release: string, name: string, folder: string): Fixture<Expected> {
  const archive = brotliDecompressSync(readFileSync(join(DATA, release, `${name}.br`)));
  let at = archive.indexOf('\n') + 1;
  for (const [path, size] of JSON.parse(archive.toString('utf8', 0, at)) as [string, number][]) {
    mkdirSync(dirname(join(folder, path)), { recursive: true, mode: 0o700 });
    writeFileSync(join(folder, path), archive.subarray(at, at + size), { mode: 0o600 });
    at += size;
  }
  return JSON.parse(readFileSync(join(DATA, release, `${name}.json`), 'utf8')) as Fixture<Expected>;
}
