/** `--core` draws all of the core. */
import { expect, test } from '@jest/globals';
import type ts from 'typescript';
import { declaration, stringsIn } from '../../support/sources.ts';
import { drawCore } from './draw-core.ts';
import { parsed, printed } from './history.ts';
import {
  CORE_BOUNDS,
  CORE_MANNERS,
  CORE_SETTINGS,
  CORE_STEPS,
  LABELS,
  PEOPLE,
  setupOf,
  TRAITS,
} from './tables/core.ts';

const HISTORIES = Array.from({ length: 400 }, (_, seed) => drawCore(seed));
const SETUPS = HISTORIES.flatMap(({ settings }) => PEOPLE.map((person) => setupOf(settings, person)));
const STEPS = HISTORIES.flatMap(({ steps }) => steps);

const drawn = (name: string, among: readonly object[] = SETUPS): unknown[] =>
  [...new Set(among.map((one) => Reflect.get(one, name)))].filter((value) => value !== undefined).sort();

function coreMembersOf(path: string, name: string): readonly ts.TypeElement[] {
  const isBeta = (member: ts.Node): boolean =>
    /@beta/.test(member.getFullText().slice(0, member.getLeadingTriviaWidth()));
  return (declaration(path, name) as ts.InterfaceDeclaration).members.filter((member) => !isBeta(member));
}

test('each option of `withGossip` in the core is drawn', () => {
  const options = [
    ...coreMembersOf('src/wrapper/config.ts', 'GossipConfig'),
    ...coreMembersOf('src/wrapper/option-types.ts', 'CoreSharingOptions'),
    ...coreMembersOf('src/wrapper/intercept/operator-types.ts', 'Interceptors'),
  ].map(({ name }) => name?.getText() ?? '');
  expect(options).toEqual(expect.arrayContaining(['hops', 'durable', 'accept']));
  expect(options.filter((name) => drawn(name).length === 0)).toEqual([]);
});

test.each(['hear', 'tell'])('each value of `%s` is drawn, at the start and as a change', (field) => {
  const values = [...stringsIn(declaration('src/wrapper/config.ts', 'Whos')), ...LABELS].sort();
  const changes = STEPS.filter((step) => step.do === field);
  expect([drawn(field), drawn('whos', changes)]).toEqual([values, values]);
});

test('each value of `pass` is drawn, at the start and as a change', () => {
  const member = coreMembersOf('src/wrapper/config.ts', 'GossipConfig').find(({ name }) => name?.getText() === 'pass');
  const values = [true, false, ...stringsIn(member as ts.Node)].sort();
  expect([drawn('pass'), drawn('pass', STEPS)]).toEqual([values, values]);
});

test('each value of each trait is drawn', () => {
  for (const [name, { values }] of Object.entries(TRAITS))
    expect(drawn(name)).toEqual(expect.arrayContaining([...values]));
});

test("each row of the core's other tables is drawn", () => {
  const names = [...HISTORIES.map(({ settings }) => settings), ...STEPS].flatMap((one) => Object.keys(one));
  const rows = Object.keys({ ...CORE_SETTINGS, ...CORE_BOUNDS, ...CORE_MANNERS, ...CORE_STEPS });
  expect(rows.filter((row) => ![...names, ...drawn('do', STEPS)].includes(row))).toEqual([]);
});

test('a printed history of the core can be read again', () => {
  expect(HISTORIES.map((history) => parsed(printed(history)))).toEqual(HISTORIES);
});
