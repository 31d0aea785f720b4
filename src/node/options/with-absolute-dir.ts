/** Resolves the option `dir` at the call of `createNode`, so that a later `chdir` does not move it. */
import { absoluteDir } from '#platform';
import type { NodeOptions } from './check-options.ts';

export function withAbsoluteDir(given: NodeOptions): NodeOptions {
  const dir: unknown = (given as NodeOptions | undefined)?.dir;
  if (typeof dir !== 'string' || dir === '') return given;
  const path = absoluteDir(dir);
  if (path === dir) return given;
  // Options may be inherited.
  return Object.setPrototypeOf({ ...given, dir: path }, given) as NodeOptions;
}
