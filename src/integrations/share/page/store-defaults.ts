/**
 * The state that a store gets when its user signs out. An adapter that is given names reads `initial` from the store,
 * which may have loaded the shared data into it. So the page notes `initial` while the app has stored nothing yet.
 */
import { build, decode, encode, isBranch, kindOf, membersOf } from '../../../extensions/replicas/layer/values.ts';
import { ID_FIELDS, identityOf } from '../../../extensions/replicas/state/identity-of.ts';
import { withoutItems } from '../../../extensions/replicas/state/without-items.ts';
import { PageMemory } from './page-memory.ts';

export class StoreDefaults {
  readonly #noted: PageMemory<unknown>;
  readonly #initial: unknown;
  readonly #isInferred: boolean;

  /** @param isFresh whether neither the app nor hearsay has stored anything yet */
  constructor(name: string, initial: unknown, { isInferred, isFresh }: { isInferred: boolean; isFresh: boolean }) {
    this.#noted = new PageMemory('localStorage', 'defaults', name);
    this.#initial = initial;
    this.#isInferred = isInferred;
    try {
      if (isInferred && isFresh) this.#noted.write(encode(initial));
    } catch {
      // The app's start reports a value that cannot be shared.
    }
  }

  /** The note has nothing of a user's, and outlasts signing out. */
  get key(): string {
    return this.#noted.key;
  }

  get value(): unknown {
    if (!this.#isInferred) return this.#initial;
    const noted = this.#noted.value === undefined ? undefined : decode(this.#noted.value);
    const empty = emptied(this.#initial);
    if (kindOf(noted) !== 'object' || kindOf(empty) !== 'object') return noted ?? empty;
    // A later release may share other fields.
    const known = new Map(membersOf(noted));
    return Object.fromEntries(membersOf(empty).map(([key, field]) => [key, known.has(key) ? known.get(key) : field]));
  }

  /** The names and ids in {@link value} that may be the user's. Nothing tells a record's keys from an object's. */
  get doubtfulWords(): readonly string[] {
    if (!this.#isInferred) return [];
    const known = new Map(this.#noted.value === undefined ? [] : membersOf(decode(this.#noted.value)));
    return membersOf(this.value).flatMap(([key, field]) => (known.has(key) ? [] : wordsIn(field)));
  }
}

/** The shape of the data, without their items and values. A fixed column keeps its id, and references to it stay. */
function emptied(data: unknown): unknown {
  const shape = withoutItems(data);
  const ids = new Set<unknown>();
  const findIds = (value: unknown): void => {
    ids.add(identityOf(value));
    for (const [, member] of membersOf(value)) findIds(member);
  };
  const empty = (value: unknown): unknown => {
    const kind = kindOf(value);
    if (kind === 'set' || value === null) return value;
    if (isBranch(kind))
      return build(
        kind,
        membersOf(value).map(([key, member]) => [key, empty(member)]),
      );
    if (typeof value === 'string') return ids.has(value) ? value : '';
    if (kind === 'scalar') return typeof value === 'number' ? 0 : false;
    return kind === 'date' ? new Date(0) : new Uint8Array();
  };
  findIds(shape);
  return empty(shape);
}

function wordsIn(value: unknown): string[] {
  if (typeof value === 'string') return value === '' ? [] : [value];
  const isNamed = (key: string | number): boolean => !Array.isArray(value) && !ID_FIELDS.includes(key);
  return membersOf(value).flatMap(([key, member]) => [...(isNamed(key) ? [String(key)] : []), ...wordsIn(member)]);
}
