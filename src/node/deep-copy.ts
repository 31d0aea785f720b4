export { copyPlain } from '../marks/deep-copy.ts';
