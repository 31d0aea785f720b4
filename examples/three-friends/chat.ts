/** The app that you have. It knows nothing of hearsay. */
export class Chat {
  readonly unread: string[] = [];

  /** A real app would show the user's own line here. */
  send(_text: string): void {}

  onMessage(text: string): void {
    this.unread.push(text);
  }
}
