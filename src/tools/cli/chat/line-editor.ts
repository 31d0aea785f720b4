/**
 * A line editor that prints incoming lines above the one being typed. Without a TTY, it only reads and writes lines.
 */
import { clearScreenDown, createInterface, cursorTo, moveCursor, type Interface } from 'node:readline';
import type { Terminal } from '../terminal-output.ts';
import { textStream } from '../input-text-decoding.ts';

export class LineEditor {
  /** The lines of standard input. */
  readonly lines: Interface;
  /** Whether input and output are both TTYs, so that typed text is echoed. */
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
      // End the prompt's line, so that later output starts on a new one.
      if (this.isTerminal) output.write('\n');
    });
    this.prompt();
  }

  /** Shows the prompt for the next line. */
  prompt(): void {
    if (this.isTerminal && this.#isOpen) this.lines.prompt(true);
  }

  setPrompt(prompt: string): void {
    if (this.lines.getPrompt() === prompt) return;
    this.lines.setPrompt(prompt);
    this.prompt();
  }

  /** Runs `write` with the unfinished line cleared, and then redraws that line. */
  above(write: () => void): void {
    if (!this.isTerminal || !this.#isOpen) return write();
    const { rows } = this.lines.getCursorPos();
    moveCursor(this.#output, 0, -rows);
    cursorTo(this.#output, 0);
    clearScreenDown(this.#output);
    write();
    // `prompt` moves the cursor up by as many rows as the unfinished line had.
    this.#output.write('\n'.repeat(rows));
    this.prompt();
  }
}
