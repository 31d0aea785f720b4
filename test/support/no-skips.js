/** A Jest reporter that fails the run if any test was skipped, and names each. `.ci/run` adds it. */
import { relative } from 'node:path';
import process from 'node:process';

export default class NoSkips {
  #error;

  onRunComplete(_contexts, { testResults }) {
    const skipped = testResults.flatMap(({ testFilePath, testResults: tests }) =>
      tests
        .filter(({ status }) => status !== 'passed' && status !== 'failed')
        .map(({ fullName }) => `  ${relative(process.cwd(), testFilePath)}: ${fullName}\n`),
    );
    if (skipped.length === 0) return;
    this.#error = new Error(`Every test has to run, but these were skipped:\n${skipped.join('')}`);
    process.stderr.write(`\n${this.#error.message}`);
  }

  getLastError() {
    return this.#error;
  }
}
