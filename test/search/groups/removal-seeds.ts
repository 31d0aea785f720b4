/** The seeds whose histories are about removals that have not seen all of an app's entries. */
const [FIRST, FIRST_MIXED, END] = [600_000_000, 700_000_000, 800_000_000];

export const hasUnseenRemovals = (seed: number): boolean => seed >= FIRST && seed < END;
/** In the second half of them, some devices run the previous release. */
export const hasEarlierRelease = (seed: number): boolean => seed >= FIRST_MIXED && seed < END;
