/** Compiles TypeScript as strictly as the project does. */
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const TSC = join(ROOT, 'node_modules', '@typescript', 'native', 'bin', 'tsc');

/** An empty folder in the package, whose files can import the package by its name. The caller removes it. */
export function folderInPackage(): string {
  mkdirSync(join(ROOT, 'build'), { recursive: true });
  return mkdtempSync(join(ROOT, 'build', 'types-'));
}

/**
 * @param compilerOptions replace those of tsconfig.json
 * @returns the errors, each as `path:line: TSxxxx text`, where the text can have several lines
 */
export function compileErrors(files: readonly string[], compilerOptions: object = {}): string[] {
  const folder = folderInPackage();
  try {
    const config = { extends: join(ROOT, 'tsconfig.json'), compilerOptions, include: [], files };
    writeFileSync(join(folder, 'tsconfig.json'), JSON.stringify(config));
    const { stdout } = spawnSync(process.execPath, [TSC, '-p', folder, '--pretty', 'false'], {
      cwd: ROOT,
      encoding: 'utf8',
    });
    const found = [...stdout.matchAll(/^(.*)\((\d+),\d+\): error (TS\d+): (.*(?:\n .*)*)$/gm)];
    // Whatever is no error of a file is one of the compiler.
    if (stdout !== '' && found.length === 0) throw new Error(stdout);
    return found.map(([, path = '', line, code, text]) => `${resolve(ROOT, path)}:${line}: ${code} ${text}`);
  } finally {
    rmSync(folder, { recursive: true });
  }
}
