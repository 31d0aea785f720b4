/** Names that share a prefix. Behind it stands the peer, the rumor or the list that a name is about. */
export class PrefixedNames<Subject extends string> {
  readonly #prefix: string;
  readonly #isSubject: (text: unknown) => text is Subject;

  constructor(prefix: string, isSubject: (text: unknown) => text is Subject) {
    this.#prefix = prefix;
    this.#isSubject = isSubject;
  }

  of(subject: Subject): string {
    return this.#prefix + subject;
  }

  /** Reads {@link of} back; `undefined` for any other name. */
  subjectOf(name: string): Subject | undefined {
    const subject = name.slice(this.#prefix.length);
    return name.startsWith(this.#prefix) && this.#isSubject(subject) ? subject : undefined;
  }
}
