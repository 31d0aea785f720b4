/** Registers `hearsay chat` and its options. The chat itself is loaded on demand. */
import type { Command } from 'commander';
import { homeDirOption, hostOption, jsonOption, portOption, removedOption } from '../shared-command-options.ts';
import type { ChatOptions } from '../chat/chat.ts';
import type { Terminal } from '../terminal-output.ts';

export function addChat(program: Command, terminal: Terminal, failed: () => void): void {
  program
    .command('chat')
    .description('talk in a group of friends until Ctrl-C: it prints what they write, and sends what you type')
    .argument('<group>', 'the name of your group, or the invite of a friend')
    .option('--as <name>', "your own name for a friend's group (default: your friend's)")
    .option('--bring', 'with --as: let the members read what you wrote alone under that name')
    .option('--name <name>', 'what friends call you from now on (default: your user name)')
    .addOption(removedOption('--group-protocol'))
    .addOption(portOption())
    .addOption(hostOption())
    .addOption(homeDirOption())
    .addOption(jsonOption())
    .action(async (nameOrLink: string, options: ChatOptions) => {
      const { chat } = await import('../chat/chat.ts');
      if (!(await chat(nameOrLink, options, terminal))) failed();
    });
}
