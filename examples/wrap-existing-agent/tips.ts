/** Tips for films: an ordinary class, which knows nothing about hearsay. */

export interface Tip {
  readonly film: string;
}

export class Tips {
  #films: string[] = [];

  add({ film }: Tip): void {
    this.#films.push(film);
  }

  clear(): void {
    this.#films = [];
  }

  list(): readonly string[] {
    return this.#films;
  }
}
