/** A chat room: an ordinary class with handler methods, which knows nothing about hearsay. */

export class Room {
  readonly lines: string[] = [];

  send(name: string, text: string): void {
    this.onMessage(name, text);
  }

  onMessage(name: string, text: string): void {
    this.lines.push(`${name}: ${text}`);
  }
}
