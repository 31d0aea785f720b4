// The oracle of rooms.js: what each person must have seen, by what the others have done.

/** A stage passes if all of these are 0. */
export const FAULTS = ['missing', 'repeated', 'strayed', 'disordered', 'wrongEntries', 'failures'];
const KINDS = ['lines', 'whispers', 'questions', 'replies'];

const authorOf = (text) => text.split(':')[0];

export class Duties {
  /** By name: the room, the id, the value, and the texts of each kind that are due. */
  #people = new Map();
  /** The broadcasts and private lines, each with its room and its place among them. */
  #said = new Map();

  entered(name, room, id) {
    this.#people.set(name, { name, room, id, lines: [], whispers: [], questions: [], replies: [] });
  }

  left(name) {
    this.#people.delete(name);
  }

  /** Everybody has published these lines, and taken the last as a value. */
  said(all) {
    for (const author of this.#people.values()) {
      const texts = all.map((words) => `${author.name}: ${words}`);
      this.#note(texts, author);
      author.value = texts.at(-1);
      for (const mate of this.#roomOf(author)) if (mate !== author) mate.lines.push(...texts);
    }
  }

  /** Everybody is about to write to each room mate. @returns the letters for rooms-members.js */
  letters(all) {
    return [...this.#people.values()].flatMap((from) =>
      this.#roomOf(from)
        .filter((to) => to !== from)
        .map((to) => {
          const texts = all.map((words) => `${from.name}: to ${to.name}, ${words}`);
          this.#note(texts, from);
          to.whispers.push(...texts);
          to.questions.push(texts[0]);
          from.replies.push(`${to.name} answers ${texts[0]}`);
          return { from: from.name, to: to.id, texts };
        }),
    );
  }

  /** @returns how many of each kind are due, and how many entries in lists */
  get due() {
    const sum = (count) => [...this.#people.values()].reduce((total, person) => total + count(person), 0);
    const kinds = KINDS.map((kind) => [kind, sum((person) => person[kind].length)]);
    return { ...Object.fromEntries(kinds), entries: sum((person) => this.#roomOf(person).length) };
  }

  /** @param seen what the person's app has got @returns a list for each of `FAULTS` */
  faultsOf(name, seen) {
    const person = this.#people.get(name);
    const entries = this.#roomOf(person).map(({ id, value }) => `${id} ${value}`);
    // A newcomer also gets its room's lines of the last ten minutes.
    const mayGet = (kind, text) =>
      kind === 'lines' ? this.#said.get(text)?.room === person.room : person[kind].includes(text);
    return {
      missing: KINDS.flatMap((kind) => person[kind].filter((text) => !seen[kind].includes(text))),
      repeated: KINDS.flatMap((kind) => seen[kind].filter((text, at) => seen[kind].indexOf(text) < at)),
      strayed: KINDS.flatMap((kind) => seen[kind].filter((text) => !mayGet(kind, text))),
      disordered: [seen.lines, seen.whispers].flatMap((texts) => this.#overtaken(texts)),
      wrongEntries: [...new Set(entries).symmetricDifference(new Set(seen.list))],
      failures: seen.failures,
    };
  }

  #overtaken(texts) {
    const placeOf = (text) => this.#said.get(text)?.place;
    return texts.filter((text, at) =>
      texts.slice(0, at).some((other) => authorOf(other) === authorOf(text) && placeOf(other) > placeOf(text)),
    );
  }

  #note(texts, { room }) {
    for (const text of texts) this.#said.set(text, { room, place: this.#said.size });
  }

  #roomOf({ room }) {
    return [...this.#people.values()].filter((person) => person.room === room);
  }
}
