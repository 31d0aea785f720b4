/** `hearsay pals nearby`: finds people in the local network by mDNS, and pairs with one by comparing a code. */
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Command } from 'commander';
import type { Greeted, NearbyPerson } from '../../../network/nearby/nearby-types.ts';
import { homeDirOption, type CommonOptions } from '../shared-command-options.ts';
import { ask } from '../control-client.ts';
import { line, note, printable, type Terminal } from '../terminal-output.ts';
import { textStream } from '../input-text-decoding.ts';

const POLL_MS = 1_000;

type Lines = AsyncIterator<string>;
type Person = Pick<NearbyPerson, 'id' | 'name'>;

export function addNearby(pals: Command, terminal: Terminal): void {
  pals
    .command('nearby')
    .description('find somebody in your network who runs this command, too, and become pals')
    .addOption(homeDirOption())
    .action(async ({ dir }: CommonOptions) => {
      const input = createInterface({ input: textStream(terminal.input) });
      try {
        await befriend(dir, terminal, input[Symbol.asyncIterator]());
      } finally {
        input.close();
        // An open standard input would keep the process running.
        terminal.input.destroy();
      }
    });
}

async function befriend(dir: string, terminal: Terminal, lines: Lines): Promise<void> {
  note(
    terminal,
    'Looking for people in your network. They see your name, too, for ten minutes. Type a number to greet somebody.',
  );
  const person = await choose(dir, terminal, lines);
  if (person === undefined) return;
  const { name } = person;
  note(terminal, `Greeting ${name}. Now ${name} has to greet you.`);
  const { peer, code } = (await ask(dir, { do: 'greet', person: person.id })) as Pick<Greeted, 'peer' | 'code'>;
  line(terminal, `${code.slice(0, 3)} ${code.slice(3)}`);
  note(terminal, `Does ${name} see the same digits? Type yes or no.`);
  const { value } = (await lines.next()) as { readonly value?: string };
  if (!/^y(es)?$/i.test(value?.trim() ?? ''))
    return note(terminal, 'Then somebody may be between you, so you did not become pals.');
  await ask(dir, { do: 'accept', peer });
  note(terminal, `You and ${name} are now pals.`);
}

/** Prints nearby people as they are discovered, until the user picks one. */
async function choose(dir: string, terminal: Terminal, lines: Lines): Promise<Person | undefined> {
  const shown: Person[] = [];
  let typed = lines.next();
  for (;;) {
    for (const person of (await ask(dir, { do: 'nearby' })) as readonly Person[]) {
      if (shown.some(({ id }) => id === person.id)) continue;
      shown.push(person);
      line(terminal, `${shown.length}  ${printable(person.name)}`);
    }
    const answer = await Promise.race([typed, sleep(POLL_MS)]);
    if (answer === undefined) continue;
    if (answer.done === true) return undefined;
    const chosen = shown[Number(answer.value) - 1];
    if (chosen !== undefined) return chosen;
    typed = lines.next();
  }
}
