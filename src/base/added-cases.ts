/** The seam by which an entry point with extensions adds cases to the core's unions. Types only. */

/** Empty in the core. A declaration that merges with it has one member for each union. */
// eslint-disable-next-line @typescript-eslint/no-empty-object-type
export interface AddedCases {}

export type Added<Union extends string> = AddedCases[Union & keyof AddedCases];
