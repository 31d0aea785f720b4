/** A family of wires, keys or paths: a fixed prefix, followed by a subject such as a peer id or a rumor id. */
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

  /** The inverse of {@link of}; `undefined` for a name outside this family. */
  subjectOf(name: string): Subject | undefined {
    const subject = name.slice(this.#prefix.length);
    return name.startsWith(this.#prefix) && this.#isSubject(subject) ? subject : undefined;
  }
}
