/** The oracle of presence: what the lists of a quiet room must show. */
export interface Member {
  readonly name: string;
  readonly id: string;
  /** That of its latest `present` since its app started. */
  readonly value: string | undefined;
  readonly list: ReadonlyMap<string, string>;
  readonly neighbours: ReadonlySet<string>;
}

/** "Nodes without `presence` carry no values", and `members` has none of them. So a chain passes only members. */
export function chainedTo(first: Member, members: readonly Member[]): readonly Member[] {
  const reached = new Set([first]);
  for (const from of reached)
    for (const to of members) if (from.neighbours.has(to.id) && to.neighbours.has(from.id)) reached.add(to);
  return [...reached];
}

/**
 * @param members all that run
 * @param due those whom the reader must list, if they have a value
 * @returns the first wrong or missing entry
 */
export function faultInList(reader: Member, members: readonly Member[], due: readonly Member[]): string | undefined {
  for (const [id, value] of reader.list) {
    const truth = members.find((member) => member.id === id)?.value;
    if (value !== truth) return `${reader.name} lists \`${value}\`, and the truth is ${truth ?? 'no entry'}`;
  }
  const missing = due.find(({ id, value }) => value !== undefined && !reader.list.has(id));
  return missing && `${reader.name} does not list \`${missing.value}\``;
}
