/** A Jest reporter that fails the run if any test was skipped, and names each. `.ci/run` adds it. */
import { relative } from 'node:path';
import process from 'node:process';

/** The one exception: vectors.ts gives this title only where the folder is absent. */
const NO_VECTORS = 'needs ../shared/vectors/';

export default class NoSkips {
  #error;

  onRunComplete(_contexts, { testResults }) {
    const skipped = testResults.flatMap(({ testFilePath, testResults: tests }) =>
      tests
        .filter(({ status, title }) => status !== 'passed' && status !== 'failed' && !title.startsWith(NO_VECTORS))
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
