/** Reads contents through the public API, as JSON. The writing release's view is what a test expects of today's. */
import { createHash } from 'node:crypto';
import * as Y from 'yjs';
import type { Attachment, Group } from '../../src/index.ts';
import type { Modules } from './build-release.ts';

export const hashOf = (content: string | Uint8Array): string =>
  createHash('sha256').update(content).digest('hex').slice(0, 16);

export const numbered = (prefix: string, count: number): string[] =>
  Array.from({ length: count }, (_, at) => `${prefix} ${at}`);

/** Replaces the middle of a long list by its length and its hash. */
export function brief(all: readonly string[]): readonly string[] {
  if (all.length <= 20) return [...all];
  const middle = all.slice(3, -10);
  return [...all.slice(0, 3), `(${middle.length} more: ${hashOf(middle.join('\n'))})`, ...all.slice(-10)];
}

const isFile = (data: unknown): data is Attachment => typeof data === 'object';
const textOf = (data: unknown): string => (isFile(data) ? `file ${data.name}` : String(data));

export const linesOf = ({ history }: Pick<Group, 'history'>): string[] =>
  history.map(({ from, data, edited }) => `${from.name}: ${textOf(data)}${edited ? ' (edited)' : ''}`);

export const namesOf = ({ people }: Group): string[] => people.map(({ name }) => name).sort();

export interface GroupView {
  readonly people: readonly string[];
  readonly history: readonly string[];
  /** A hash of each message's id, author and time. */
  readonly stamps: string;
  /** Each of these is absent if the writing release lacks the feature. */
  readonly roles?: Readonly<Record<string, string>>;
  readonly unread?: readonly string[];
  readonly files?: readonly string[];
}

/**
 * @param minor the release whose features the view has
 * @param hasMarkedRead 0.2 has stored what is unread only after a `markRead`
 */
export async function viewOfGroup(group: Group, minor: number, hasMarkedRead = false): Promise<GroupView> {
  const people = group.people.map(({ name, me, muted, devices }) =>
    [name, ...(me ? ['me'] : []), ...(muted ? ['muted'] : []), ...devices.map((id) => id.slice(0, 8)).sort()].join(' '),
  );
  const view = {
    people: people.sort(),
    history: brief(linesOf(group)),
    stamps: hashOf(group.history.map(({ id, from, at }) => `${id} ${from.id} ${at}`).join()),
  };
  if (minor < 2) return view;
  const unread = brief(linesOf({ history: group.unread }));
  const files = await Promise.all(group.history.flatMap(({ data }) => (isFile(data) ? hashOfFile(group, data) : [])));
  if (minor < 3) return { ...view, ...(hasMarkedRead && { unread }), files };
  return { ...view, unread, files, roles: Object.fromEntries(group.people.map(({ name, role }) => [name, role])) };
}

async function hashOfFile(group: Group, file: Attachment): Promise<string> {
  return hashOf(new Uint8Array(await (await group.file(file).blob()).arrayBuffer()));
}

export async function sendFile(group: Group, name: string, bytes = 3_000): Promise<void> {
  await group.send(await group.attach(new TextEncoder().encode(name.repeat(bytes).slice(0, bytes)), { name }));
}

/** The text of a Yjs document. It fills in a later turn. */
export function openText({ HearsayProvider }: Modules['yjs'], group: Group, name: string): Y.Text {
  return new HearsayProvider(group, new Y.Doc(), name).doc.getText('text');
}
