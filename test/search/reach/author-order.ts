/** The oracle of order: a reader gets each author's lines in the order in which they were said. */
interface Party {
  readonly plan: { readonly name: string };
  /** It runs the previous release. */
  readonly isEarlier: boolean;
  readonly hasFriends: boolean;
}

interface Line {
  readonly topic: string;
  readonly author: Party;
  readonly number: number;
}

export class AuthorOrder {
  /** The deliveries that had to follow an earlier one. */
  checked = 0;
  readonly #lines = new Map<string, Line>();
  /** By `<topic> <author> <reader>`. */
  readonly #newest = new Map<string, number>();

  /** @returns the text of the author's next line */
  next(topic: string, author: Party): string {
    const number = this.#lines.size;
    const text = `${topic} ${author.plan.name} ${number}`;
    this.#lines.set(text, { topic, author, number });
    return text;
  }

  /** Call it at the first delivery of a line. @returns the fault, if it is one */
  heard(reader: Party, text: string): string | undefined {
    const line = this.#lines.get(text);
    if (line === undefined || !isPromised(line, reader)) return undefined;
    const key = `${line.topic} ${line.author.plan.name} ${reader.plan.name}`;
    const newest = this.#newest.get(key) ?? -1;
    if (newest >= 0) this.checked += 1;
    if (line.number < newest) return `${reader.plan.name} gets \`${text}\` after line ${newest}`;
    this.#newest.set(key, line.number);
    return undefined;
  }
}

/** A topic's bytes have no order, 0.12 keeps only that of a link, and a friend may bring a late line. */
function isPromised({ topic, author }: Line, reader: Party): boolean {
  return (
    topic === 'friends' || (topic.startsWith('app') && !author.isEarlier && !reader.isEarlier && !reader.hasFriends)
  );
}
