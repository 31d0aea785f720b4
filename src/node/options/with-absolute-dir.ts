/** Resolves the option `dir` at the call of `createNode`, so that a later `chdir` does not move it. */
import { absoluteDir } from '#platform';
import type { GossipNodeOptions } from '../api/option-types.ts';

export function withAbsoluteDir<Options extends GossipNodeOptions>(given: Options): Options {
  const dir: unknown = (given as GossipNodeOptions | undefined)?.dir;
  if (typeof dir !== 'string' || dir === '') return given;
  const path = absoluteDir(dir);
  if (path === dir) return given;
  // Options may be inherited.
  return Object.setPrototypeOf({ ...given, dir: path }, given) as Options;
}
