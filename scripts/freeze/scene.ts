import type { Modules } from './build-release.ts';
import type { Release } from './releases.ts';

/** What a scene gets to write one fixture. */
export interface Stage {
  readonly release: Release;
  /** Empty at first. Its files become the fixture. */
  readonly folder: string;
  /** Imports a module of the release. */
  load<Name extends keyof Modules>(name: Name): Promise<Modules[Name]>;
  /** The same folder for an earlier release, which writes there first. */
  under(release: string): Promise<Stage>;
}

/** Lets a release use some of its features. */
export interface Scene {
  /** Names the fixture. */
  readonly name: string;
  isFor(release: Release): boolean;
  /** Closes all that it has started. @returns the expected contents, as JSON can hold them */
  write(stage: Stage): Promise<unknown>;
}

export function hasScene(release: Release, scene: Scene): boolean {
  return release.scenes?.includes(scene.name) ?? scene.isFor(release);
}
