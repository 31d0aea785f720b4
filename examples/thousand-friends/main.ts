/** Runs an app for a thousand people, half of whom are away. Who gets a message, when, and what does it cost? */
import { parseArgs } from 'node:util';
import { defineMarks, withGossip } from 'hearsay';
import { simulateApp } from 'hearsay/sim';

const marks = defineMarks({ note: (data: unknown) => String(data) });
/** The same app that would run with `createNode`. */
const notes = withGossip({ onPoke: ({ data }) => marks.invent('note', String(data)) }, { marks, hops: 8 });

export async function main(print: (line: string) => void, args: string[] = process.argv.slice(2)): Promise<void> {
  const { values } = parseArgs({ args, options: { people: { type: 'string', default: '1000' } } });
  const people = Number(values.people);
  print(`${people} people start the app. This takes a while.`);
  await using simulation = await simulateApp({ people, run: (node) => node.run('notes', notes) });

  const away = simulation.away(0.5);
  const here = people - away.length;
  const author = simulation.apps.findIndex((_, person) => !away.includes(person));
  const before = simulation.traffic;
  await simulation.apps[author]?.poke('write', 'hello');
  await simulation.pass(60_000);
  const heard = simulation.heard('hello');
  const bytes = simulation.traffic.bytes - before.bytes;
  print(
    `${away.length} are away. Of the ${here - 1} others, ${heard.length} got the message, the last one after ${heard.at(-1)?.afterMs} ms.`,
  );
  print(`Each of them sent ${Math.round(bytes / here)} bytes in that minute.`);

  simulation.back();
  await simulation.pass(60_000);
  print(`Everyone is back, and ${simulation.heard('hello').length} of ${people - 1} have it.`);
}
