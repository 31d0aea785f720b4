/** What a run knows of the numbers in its documents, and what must be there after a restart. */

/** Names that apps use: one is the beginning of another. */
export const NAMES: readonly string[] = ['list', 'notes', 'notes/2024'];

/** In their order. */
const STATES = ['coming', 'there', 'leaving', 'gone'] as const;

/** An edit. `coming` and `leaving` are noted before it, `there` and `gone` once it was reported as saved. */
export interface Note {
  readonly state: (typeof STATES)[number];
  readonly doc: string;
  readonly number: number;
}

export function linesOf(notes: readonly Note[]): string {
  return notes.map((note) => `${JSON.stringify(note)}\n`).join('');
}

export function notesIn(lines: string): readonly Note[] {
  return lines
    .split('\n')
    .slice(0, -1)
    .map((line) => JSON.parse(line) as Note);
}

export interface Check {
  readonly faults: readonly string[];
  /** Edits that were reported as saved. */
  readonly saved: number;
}

/** @param numbers in each document, after a restart */
export function check(notes: readonly Note[], numbers: ReadonlyMap<string, readonly number[]>): Check {
  const faults: string[] = [];
  // The last state counts, whatever the order of the notes: a number may leave before it was saved.
  const sorted = notes.toSorted((a, b) => STATES.indexOf(a.state) - STATES.indexOf(b.state));
  const known = new Map(sorted.map((note) => [`${note.doc} ${note.number}`, note]));
  for (const { state, doc, number } of known.values()) {
    const count = numbers.get(doc)!.filter((each) => each === number).length;
    if (count > 1) faults.push(`${doc} has ${number} ${count} times`);
    if (state === 'there' && count === 0) faults.push(`${doc} lacks ${number}, which was saved`);
    if (state === 'gone' && count > 0) faults.push(`${doc} has ${number} again, which was deleted`);
  }
  for (const [doc, all] of numbers)
    for (const number of all)
      if (!known.has(`${doc} ${number}`)) faults.push(`${doc} has ${number}, which is not its own`);
  return { faults, saved: notes.filter(({ state }) => state === 'there' || state === 'gone').length };
}
