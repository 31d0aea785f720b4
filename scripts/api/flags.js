// Reads the entries of a table of flags from the command itself, so that a row begins with the text of `--help`.
import process from 'node:process';
import ts from 'typescript';
import { program } from '../../src/tools/cli/main.ts';
import { docstringOf, parse } from './declarations.js';
import { code } from './markdown.js';

/** A code span, or what the help writes without backticks: a flag, a URL or its scheme, a path, `host:port` or `*`. */
const TYPED =
  /`[^`]*`|--[a-z-]+|\w+:\/\/[\w./]*(?<!\.)|\b(?:mailto|https):|(?<= )\/[a-z]+|~\/[\w.]+|host:port|\*|X-Forwarded-For/g;
/** The help names a default that is no plain value in brackets at its end, perhaps after further spellings. */
const DEFAULT = /(?: \(default: (.*)\)|(?<=\(also [^)]*); default: (.*)(?=\)))/;

const hearsay = program({ input: process.stdin, output: process.stdout, errors: process.stderr }, () => {});
const withCode = (text) => text.replace(TYPED, (word) => (word.startsWith('`') ? word : code(word)));

/** The docstring before each string in a file that could declare a flag. */
function docstringsIn(file) {
  const docstrings = new Map();
  const visit = (node) => {
    if (ts.isStringLiteral(node) && node.parent.arguments?.[0] === node) docstrings.set(node.text, docstringOf(node));
    node.forEachChild(visit);
  };
  visit(parse(file));
  return docstrings;
}

function defaultOf(option) {
  const { description, defaultValue, defaultValueDescription, envVar, mandatory, required } = option;
  const stated = defaultValueDescription ?? DEFAULT.exec(description)?.slice(1).join('');
  const plain = defaultValue === undefined ? undefined : code(defaultValue);
  const values = [envVar && code(envVar), stated === undefined ? plain : withCode(stated)].filter(Boolean);
  return values.join(', or else ') || (mandatory ? 'required' : required ? 'none' : 'off');
}

/**
 * The flags of a command that a file declares. The docstring before a flag's string goes on where the help ends.
 * @param source a file and a command: `src/tools/cli/commands/config.ts hearsay config set`
 * @param isBeta takes the flags with that tag, which the core's page leaves out
 */
export function flagsOf(source, isBeta) {
  const [file, , ...path] = source.split(' ');
  const command = path.reduce((parent, name) => parent?.commands.find((one) => one.name() === name), hearsay);
  if (command === undefined) throw new Error(`There is no command "${path.join(' ')}", as a table in docs says.`);
  const docstrings = docstringsIn(file);
  return command.options.flatMap((option) => {
    const docstring = docstrings.get(option.flags);
    if (option.hidden || docstring?.isBeta !== isBeta) return [];
    const help = withCode(option.description.replace(DEFAULT, '')).replace(/^[a-z]/, (first) => first.toUpperCase());
    const choices = option.argChoices ? [`One of ${option.argChoices.map(code).join(', ')}.`] : [];
    const text = [`${help}.`, ...choices, ...docstring.paragraphs].join(' ').trim();
    return { names: [option.flags], defaultValue: defaultOf(option), paragraphs: [text] };
  });
}
