/** A browser takes no commands. `#requests` in package.json picks this file there. */
import type { Answer } from '../../node/control/control-types.ts';
import type { NodeParts } from './controlled-node.ts';

export function answerRequests(_dir: string, _parts: NodeParts): Answer {
  return () => Promise.resolve('');
}
