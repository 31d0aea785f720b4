// `handlers` checks the names of methods, and `withGossip` their parameters against the schemas.
import { filter } from 'rxjs';
import * as z from 'zod';
import { args, handlers, withGossip, type HearsayNode, type PeerId, type Sender } from '../../../src/index.ts';

declare const node: HearsayNode;
declare class Game {
  title: string;
  send(text: string, done?: () => void): boolean;
  sendAny(value: unknown): void;
  sendUser(user: { name: string; token: string }): void;
  onMessage(text: string, from: Sender): Promise<void>;
  onSigned(text: string, from: { by: PeerId }): void;
  onColour(colour: 'red' | 'green'): void;
  onLine(text: string, isQuiet?: boolean): void;
  onScore(score: number | undefined, from: Sender): void;
  handle(piece: string, to: number, from?: Sender): void;
  jump(piece: string, to?: number): void;
  ping: () => void;
}
const game = new Game();
const events = { line: z.string() };
const move = args(z.string(), z.number());
const signed = { schema: z.string(), signed: true } as const;

const target = handlers(game, { line: { send: 'send', receive: 'onMessage' }, move: 'handle', ping: 'ping' });
const app = await node.run(
  'game',
  withGossip(target, { events: { ...events, move, ping: args() }, outgoing: filter(({ mark }) => mark !== 'ping') }),
);
await app.publish('move', ['rook', 4]);
withGossip(handlers(game, { line: { send: 'sendAny' } }), { events: { ...events, move } });
withGossip(handlers(game, { user: { send: 'sendUser' } }), { events: { user: z.object({ name: z.string() }) } });
withGossip(handlers(game, { line: { receive: 'onSigned' } }), { events: { line: signed } });
withGossip(handlers(game, { line: { receive: 'onLine', sender: false } }), { events });
withGossip(handlers(game, { score: { receive: 'onScore' } }), { events: { score: args(z.number().optional()) } });
withGossip(handlers(game, { move: 'jump' }), { events: { move: args(z.string(), z.number().optional()) } });
withGossip(handlers(game, { move: 'handle' }), { events: { move: { schema: move, signed: true } } });
withGossip(handlers(game, { move: 'handle' }), { events: { move: args(z.any(), z.any()) } });
withGossip(handlers(JSON.parse('{}'), { line: 'untyped' }), { events });
withGossip(handlers({ say(_text: string) {} }, { line: { send: 'say' } }), { events });

export class Bot {
  say(_text: string): void {}
  share() {
    return withGossip(handlers(this as Bot, { line: 'say' }), { events });
  }
}

handlers(game, { line: 'sned' }); // expect: TS2322
handlers(game, { line: { receive: 'title' } }); // expect: TS2322
handlers(game, { line: {} }); // expect: TS2322
withGossip(handlers(game, { lien: { send: 'send' } }), { events }); // expect: TS2769
withGossip(handlers(game, { line: { send: 'send' } }), { events: { line: z.number() } }); // expect: TS2769
withGossip(handlers(game, { line: { receive: 'onColour' } }), { events }); // expect: TS2769
withGossip(handlers(game, { line: { receive: 'onSigned' } }), { events }); // expect: TS2769
withGossip(handlers(game, { line: { receive: 'onLine' } }), { events }); // expect: TS2769
withGossip(handlers(game, { line: 'handle' }), { events }); // expect: TS2769
withGossip(handlers(game, { move: { send: 'sendAny' } }), { events: { move } }); // expect: TS2769
handlers({ say(_text: string) {} }, { line: 'sya' }); // expect: TS2322
withGossip(handlers({ say(_count: number) {} }, { line: 'say' }), { events }); // expect: TS2769

// A sending method that returns a promise needs `ifResolved`.
declare const form: { save(text: string): Promise<void>; onSave(text: string): Promise<void> };
handlers(form, { line: { send: 'save', receive: 'onSave', ifResolved: false } });
handlers(form, { line: { receive: 'onSave' } });
handlers(form, { line: { send: 'save', receive: 'onSave' } }); // expect: TS2322
handlers(form, { line: 'save' }); // expect: TS2322
