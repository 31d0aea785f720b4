/** The details panel for a stranger in the demo: their distance in hops, and whether messages reach them. */
import type { VNode } from 'preact';
import { treeOf } from '../graph/layout.ts';
import { attempt, demoGraph, config, selectPerson, myId, nameOf, people } from '../ui-state.ts';

export function AboutStranger({ id }: { readonly id: string }): VNode {
  const name = nameOf(id);
  const crowd = { me: myId.value, friends: people.value.map((one) => one.id), ties: demoGraph.value?.ties ?? [] };
  const steps = treeOf(crowd).ringOf.get(id) ?? 0;
  const { hops } = config.value;
  return (
    <section class="explain" aria-label={`About ${name}`}>
      <header>
        <h2>{name}</h2>
        <button class="text" onClick={() => selectPerson('')}>
          Back to the message
        </button>
      </header>
      <p class="about">
        {name} is {steps} steps away. What you say goes {hops}
        {steps > hops ? '.' : `, so ${name} hears you, though you have never met.`}
      </p>
      {steps > hops && (
        <button onClick={() => void attempt({ do: 'config', change: { hops: steps } })}>Let it go {steps}</button>
      )}
    </section>
  );
}
