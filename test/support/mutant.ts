/** Imports a simulation with one line of the sources changed, to see whether the simulation notices. */
import { cpSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { afterEach } from '@jest/globals';

const ROOT = fileURLToPath(new URL('../../', import.meta.url));

const copies: string[] = [];
afterEach(() => copies.splice(0).forEach((copy) => rmSync(copy, { recursive: true })));

export interface Mutation {
  /** A file in the folder. */
  readonly file: string;
  readonly code: string;
  /** What stands there instead. @defaultValue nothing */
  readonly changed?: string;
  /** Another line that keeps the same promise. */
  readonly also?: Mutation;
}

/**
 * @param simulation the file to import, which imports nothing but sources and `helpers`
 * @param folder the part of `src` that is changed. All others are the real ones
 * @param helpers files beside the simulation
 */
export async function mutantOf<Simulation>(
  simulation: string,
  folder: string,
  mutation: Mutation,
  helpers: readonly string[] = [],
): Promise<Simulation> {
  const copy = mkdtempSync(join(tmpdir(), 'hearsay-mutant-'));
  copies.push(copy);
  mkdirSync(join(copy, dirname(simulation)), { recursive: true });
  for (let path = `src/${folder}`; path !== 'src'; path = dirname(path)) linkSiblings(path, copy);
  for (const name of ['node_modules', 'package.json']) symlinkSync(join(ROOT, name), join(copy, name));
  for (const part of [simulation, ...helpers, `src/${folder}`])
    cpSync(join(ROOT, part), join(copy, part), { recursive: true });
  for (let change: Mutation | undefined = mutation; change !== undefined; change = change.also)
    apply(change, folder, join(copy, 'src', folder, change.file));
  return (await import(pathToFileURL(join(copy, simulation)).href)) as Simulation;
}

function linkSiblings(path: string, copy: string): void {
  const parent = dirname(path);
  mkdirSync(join(copy, parent), { recursive: true });
  for (const name of readdirSync(join(ROOT, parent)))
    if (name !== basename(path)) symlinkSync(join(ROOT, parent, name), join(copy, parent, name));
}

function apply({ file, code, changed = '' }: Mutation, folder: string, path: string): void {
  const source = readFileSync(path, 'utf8');
  if (!source.includes(code))
    throw new Error(`src/${folder}/${file} has no \`${code}\`. Give the test the line that keeps this promise now.`);
  writeFileSync(
    path,
    source.replace(code, () => changed),
  );
}
