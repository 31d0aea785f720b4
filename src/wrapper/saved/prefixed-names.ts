/**
 * Builds and parses names that consist of a fixed prefix followed by an identifier, such as a peer id or a rumor id.
 * Such names serve as wires, as paths, and as keys of saved values.
 */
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

  /**
   * Extracts the peer id, rumor id or other subject that follows the prefix in a name. Returns `undefined` if the name
   * lacks the prefix or a valid subject.
   */
  subjectOf(name: string): Subject | undefined {
    const subject = name.slice(this.#prefix.length);
    return name.startsWith(this.#prefix) && this.#isSubject(subject) ? subject : undefined;
  }
}
