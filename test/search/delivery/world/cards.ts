/** A game beside the app, of pokes and facts between nodes. Its dealer fills one object anew for each hand. */
import { fact, poke, save, watch, type Agent } from '../../../../src/base/agent.ts';
import type { PeerId } from '../../../../src/base/ids.ts';
import { machine } from '../../machine/machine.ts';
import { SECOND } from '../history.ts';
import type { Device } from './device.ts';

const ROUNDS = 3;

interface Hand {
  player: string;
  readonly cards: number[];
}

/** Each player must get the hands as they were dealt, and the dealer's own node the very object. */
export async function deal(device: Device): Promise<unknown> {
  const { world, phone, node } = device;
  const { ledger } = world;
  const players = world.devices.filter(({ id, isOn }) => isOn && node.peers.includes(id));
  // The agents run until their nodes stop.
  const begunAt = ledger.tick();
  const table = `table-${begunAt}`;
  const hand: Hand = { player: '', cards: [] };
  const taken = new Set<string>();
  const expect = (holds: boolean, text: string): void => void (holds || ledger.broke('same-data', text));

  const dealer: Agent = {
    open: { paths: ['/hands'] },
    onWatch: () => undefined,
    onPoke({ data }) {
      const [player, card] = data as [PeerId, number];
      hand.player = player;
      hand.cards[0] = card;
      const effects = [poke(`/${card}`, player, `${table}-player`, 'hand', hand), fact(['/hands'], 'hand', hand)];
      return [save('hand', hand), ...effects];
    },
    onAgent: (wire, sign) =>
      expect(sign.type !== 'poke-ack' || sign.refused !== undefined || taken.has(wire), `Nobody has the hand ${wire}`),
  };
  function playerAt({ id, name, phone: own }: Device): Agent {
    const last = { poke: -1, fact: -1 };
    function take(way: keyof typeof last, { cards: [card = NaN] }: Hand): void {
      expect(card > last[way], `${name} gets a ${way} of card ${card} after one of ${last[way]}`);
      last[way] = card;
      world.used.add(way);
    }
    return {
      open: { pokes: ['hand'] },
      onInit: () => watch('/hands', node.id, table, '/hands'),
      onPoke({ data }) {
        if (own.policies(begunAt).every(({ blocked }) => blocked.includes(phone)))
          ledger.broke('audience', `${name} handles a poke of ${phone.name}, despite a block`);
        expect((data as Hand).player === id, `${name} gets another's hand from ${phone.name}`);
        take('poke', data as Hand);
        taken.add(`/${last.poke}`);
      },
      onAgent(_, sign) {
        if (sign.type !== 'fact') return;
        if (id === node.id) expect(sign.data === hand, `${name} gets a copy of its own fact`);
        else take('fact', sign.data as Hand);
      },
    };
  }

  if (players.length === 0 || players.some(({ disk }) => disk.mayFail)) return false;
  const app = await device.call(node.run(table, dealer));
  for (const one of [device, ...players]) await one.call(one.node.run(`${table}-player`, playerAt(one)));
  await machine.time.pass(SECOND);
  const seats = Array.from({ length: ROUNDS }, () => players).flat();
  return device.call(Promise.all(seats.map(({ id }, card) => app.poke('deal', [id, card]))));
}
