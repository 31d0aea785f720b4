// Reads which events a node without a logger prints from the tables that decide it, with the docstrings of `Kind`.
import { declarationOf, entriesOf } from './declarations.js';
import { code, ownersOf } from './markdown.js';

export const KIND = 'src/node/problems/problem.ts Kind';

const namesIn = (...sources) => sources.flatMap((source) => entriesOf(source)).flatMap(({ names }) => names);

/** @param isBeta takes the events of the extensions, and their paragraphs after the kind's first sentence */
export function problemKinds(isBeta) {
  const kinds = declarationOf('src/node/problems/event-kinds.ts', 'KINDS').initializer.properties;
  const printed = declarationOf('src/node/problems/problems.ts', 'PRINTED').initializer.elements;
  const ofCore = namesIn('src/base/agent-event-names.ts AgentEventName', 'src/network/peers/node-events.ts NodeEvent');
  return entriesOf(KIND).flatMap(({ names: [kind], paragraphs: [first, ...further] }) => {
    const events = kinds
      .filter(({ name, initializer }) => initializer.text === kind && ofCore.includes(name.text) !== isBeta)
      .map(({ name }) => code(name.text));
    if (isBeta && events.length + further.length === 0) return [];
    const text = isBeta ? [first.split(/(?<=\.) /)[0], ...further.map((one) => ownersOf(one).text)].join(' ') : first;
    const isPrinted = printed.some((one) => one.text === kind);
    // A kind that no name has by itself begins with its event.
    const [label, rest] = events.length > 0 ? [events.join(', '), text] : text.split(/(?<=^`[\w-]+`): /);
    return { label, printed: isPrinted ? 'Yes' : 'No', paragraphs: [rest] };
  });
}
