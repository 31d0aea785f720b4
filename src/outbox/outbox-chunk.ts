/** The outbox loads on demand, since a node without the option needs none of it. */
export { OutboxEraser } from './writing/outbox-eraser.ts';
export { Outbox } from './outbox.ts';
