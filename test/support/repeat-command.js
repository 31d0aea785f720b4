/** A Jest reporter that ends a failed run with the commands that repeat its failures. */
import { appendFileSync } from 'node:fs';
import { relative } from 'node:path';
import process from 'node:process';
import { stripVTControlCharacters } from 'node:util';

/** They change what tests draw, or how they are loaded. */
const VARIABLES = ['SEED', 'SEEDS', 'RUNS', 'NODES', 'PART', 'STOCK_LOADER'];
/** With more failures than this, one command repeats the whole file. */
const MAX_TITLES = 3;
const MAX_MESSAGE_LENGTH = 600;

const quoted = (text) => `'${text.replaceAll("'", "'\\''")}'`;
const patternOf = (title) => `^${title.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&')}$`;

function commandsFor({ testFilePath, testResults, testExecError }) {
  const variables = VARIABLES.filter((name) => name in process.env).map(
    (name) => `${name}=${quoted(process.env[name])}`,
  );
  const command = [...variables, 'npm test --', relative(process.cwd(), testFilePath)].join(' ');
  const failed = testResults.filter(({ status }) => status === 'failed');
  if (testExecError || failed.length > MAX_TITLES) return [command];
  return failed.map(({ fullName }) => `${command} -t ${quoted(patternOf(fullName))}`);
}

function summaryOf(result) {
  const message = stripVTControlCharacters(result.failureMessage).replace(/\s+/g, ' ').slice(0, MAX_MESSAGE_LENGTH);
  return `${commandsFor(result).join('\n')}\n ${message}\n`;
}

export default class RepeatCommand {
  onRunComplete(_contexts, { testResults }) {
    const lines = testResults.flatMap(commandsFor).map((command) => `  ${command}\n`);
    if (lines.length > 0) process.stderr.write(`\nTo repeat, with Node ${process.version}:\n${lines.join('')}\n`);
    // `.ci/run` prints that file at its end.
    const file = process.env['HEARSAY_FAILURES'];
    if (file) for (const result of testResults) if (result.failureMessage) appendFileSync(file, summaryOf(result));
  }
}
