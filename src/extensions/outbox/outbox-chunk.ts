/** The outbox loads on demand, since a node without the option needs none of it. */
export { OutboxEraser } from './writing/outbox-eraser.ts';
export { Outbox } from './outbox.ts';
export { requeueHeads } from './writing/resting-heads.ts';
