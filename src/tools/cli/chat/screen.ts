/** A terminal where lines arrive while the user types another one. In a pipe, they are just lines. */
import { clearScreenDown, createInterface, cursorTo, moveCursor } from 'node:readline';
import type { Interface } from 'node:readline';
import type { Terminal } from '../terminal.ts';
import { textStream } from '../text-input.ts';

export class Screen {
  /** What the user types. */
  readonly lines: Interface;
  /** Whether the user sees what was typed. */
  readonly isTerminal: boolean;
  readonly #output: Terminal['output'];
  #isOpen = true;

  constructor({ input, output }: Terminal, prompt: string) {
    this.#output = output;
    this.isTerminal = output.isTTY === true && input.isTTY === true;
    this.lines = createInterface({
      prompt,
      ...(this.isTerminal ? { input, output } : { input: textStream(input) }),
    });
    this.lines.once('close', () => {
      this.#isOpen = false;
      // What comes next has its own line.
      if (this.isTerminal) output.write('\n');
    });
    this.prompt();
  }

  /** Lets the user type the next line. */
  prompt(): void {
    if (this.isTerminal && this.#isOpen) this.lines.prompt(true);
  }

  /** Puts other words before what the user types. */
  setPrompt(prompt: string): void {
    if (this.lines.getPrompt() === prompt) return;
    this.lines.setPrompt(prompt);
    this.prompt();
  }

  /** Writes above the unfinished line. */
  above(write: () => void): void {
    if (!this.isTerminal || !this.#isOpen) return write();
    const { rows } = this.lines.getCursorPos();
    moveCursor(this.#output, 0, -rows);
    cursorTo(this.#output, 0);
    clearScreenDown(this.#output);
    write();
    // `prompt` goes up by as many rows as the line had.
    this.#output.write('\n'.repeat(rows));
    this.prompt();
  }
}
