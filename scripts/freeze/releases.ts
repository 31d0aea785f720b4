/** The commits whose stored data every later release opens. RELEASES.md has the same releases. */

export interface Release {
  /** Names the folder of its fixtures. */
  readonly name: string;
  readonly commit: string;
  /** The number after "0.". A commit between two releases has that of the earlier one, whose features it has. */
  readonly minor: number;
  /** The names of its scenes, if it differs from the next release only in those. */
  readonly scenes?: readonly string[];
}

export const RELEASES: readonly Release[] = [
  { name: '0.1', commit: '8aa7245', minor: 1 },
  { name: '0.2', commit: '9ff840f', minor: 2 },
  { name: '0.3', commit: 'f9308037', minor: 3 },
  { name: '0.4', commit: 'f4a55050', minor: 4 },
  { name: '0.5', commit: '28daaaec', minor: 5 },
  { name: '0.6', commit: '1cf4c6a7', minor: 6 },
  { name: '0.7', commit: 'ab5c8c87', minor: 7 },
  { name: '0.8', commit: '909a8f52', minor: 8 },
  { name: '0.9', commit: 'ead6c7e9', minor: 9 },
  { name: '0.10', commit: '22f16ed2', minor: 10 },
  { name: '0.11', commit: 'c6d27ca7', minor: 11 },
  { name: '0.12', commit: 'b9b302a74', minor: 12 },
  { name: '0.13', commit: '5a78c305e', minor: 13 },
];

/** The commits at which data formats began. Format 6 began with a draft of group protocol v3, so 0.3 stands for it. */
export const FORMATS: readonly Release[] = [
  { name: 'format-2', commit: 'deeb0ed', minor: 0 },
  { name: 'format-4', commit: '638f125', minor: 1 },
  { name: 'format-5', commit: '480daae', minor: 1, scenes: ['friends', 'groups'] },
  { name: 'format-7', commit: 'c7ba6cc4', minor: 3, scenes: ['friends', 'groups', 'objects'] },
  { name: 'format-8', commit: '17e023cd', minor: 5, scenes: ['relay'] },
];

export function releaseNamed(name: string): Release {
  const all = [...RELEASES, ...FORMATS];
  const release = all.find((one) => one.name === name);
  if (release === undefined)
    throw new Error(`There is no release "${name}". Choose among ${all.map((one) => one.name).join(', ')}.`);
  return release;
}
