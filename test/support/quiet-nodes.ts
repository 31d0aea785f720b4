/**
 * Runs before each test file, and drops the lines that a node without a logger prints. Many tests cause a loss on
 * purpose, and Jest would add a stack to each line. A test that spies on `console.warn` still gets them all, and
 * `HEARSAY_WARNINGS=1` shows them.
 */
/* eslint-disable no-console -- This file filters the console. */
const warn = console.warn.bind(console);

if (process.env['HEARSAY_WARNINGS'] !== '1')
  console.warn = (...parts: unknown[]): void => {
    if (!/^hearsay(:|, app )/.test(String(parts[0]))) warn(...parts);
  };

export {};
