/** A dealer gives each player a hand that nobody else gets. The moves go to all, in order with the hands. */
import { join } from 'node:path';
import { args, createNode, handlers, withGossip, type HearsayNode } from 'hearsay';
import { filter, firstValueFrom } from 'rxjs';
import * as z from 'zod';
import { inScratchDir } from '../scratch-dir.ts';

/** The game knows nothing of hearsay. */
class Seat {
  readonly seen: string[] = [];

  deal(_player: string, _cards: string[]): void {}
  announce(_move: string): void {}

  onHand(_player: string, cards: string[]): void {
    this.seen.push(`a hand of ${cards.join(' ')}`);
  }

  onMove(move: string): void {
    this.seen.push(move);
  }
}

async function sitDown(node: HearsayNode) {
  const seat = new Seat();
  const target = handlers(seat, {
    hand: { send: 'deal', receive: 'onHand' },
    move: { send: 'announce', receive: 'onMove' },
  });
  const game = withGossip(target, {
    events: {
      hand: { schema: args(z.string(), z.array(z.string())), audience: ([player]) => ({ to: [{ person: player }] }) },
      move: z.string(),
    },
  });
  return { seat, app: await node.run('cards', game) };
}

export async function main(print: (line: string) => void): Promise<void> {
  await inScratchDir(async (dir) => {
    await using dealer = await createNode({ dir: join(dir, 'dealer'), listen: 'ws://127.0.0.1:0' });
    await using ann = await createNode({ dir: join(dir, 'ann'), listen: false });
    await using bob = await createNode({ dir: join(dir, 'bob'), listen: false });
    for (const player of [ann, bob]) await player.pals.redeem(await dealer.pals.invite());
    const players = { Ann: await sitDown(ann), Bob: await sitDown(bob) };
    const { seat } = await sitDown(dealer);
    const lastMoves = Object.values(players).map(({ app }) =>
      firstValueFrom(app.received$.pipe(filter(({ data }) => data === 'Ann leads'))),
    );

    seat.announce('hearts are trumps');
    seat.deal(ann.id, ['A♥', '7♣']);
    seat.deal(bob.id, ['K♠', '9♦']);
    seat.announce('Ann leads');

    await Promise.all(lastMoves);
    for (const [name, player] of Object.entries(players)) print(`${name} sees: ${player.seat.seen.join(', ')}`);
  });
}
