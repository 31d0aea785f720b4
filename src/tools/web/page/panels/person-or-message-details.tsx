/**
 * The details panel. It describes the person whom the user selected. If there is none, it describes the message that
 * the friend graph animates: where it came from, and which peers have received it.
 */
import type { VNode } from 'preact';
import type { DeliveryView, MessageView } from '../../page-protocol.ts';
import { autoGroupCreatedMs } from '../../default-gossip-app.ts';
import { AboutMember, AboutPerson } from './about-person.tsx';
import { AboutStranger } from './about-stranger.tsx';
import { HopIndicator } from '../graph/hop-indicator.tsx';
import { othersIn } from '../conversations.ts';
import { startEditing } from '../chat/composer.tsx';
import { isHeld, show, shown } from '../graph/propagation-playback.ts';
import { reasonOf, type DeliveryReason } from './undelivered-message-explanations.ts';
import { attempt, demoGraph, config, friendOf, message, nameOf, people, person, conversation } from '../ui-state.ts';
import { DemoGossipExplanation } from '../graph/demo-gossip-explanation.tsx';
import { UndeliveredRow } from './undelivered-message-row.tsx';
import { heat, list, time } from '../text-formatting.ts';

export function Details(): VNode {
  const chosen = friendOf(person.value);
  if (chosen !== undefined) return <AboutPerson of={chosen} />;
  if (othersIn(conversation.value).includes(person.value)) return <AboutMember id={person.value} />;
  if (demoGraph.value?.people.some(({ id }) => id === person.value) === true)
    return <AboutStranger id={person.value} />;
  if (message.value !== undefined) return <AboutMessage message={message.value} />;
  return (
    <section class="explain" aria-label="About this message">
      {demoGraph.value !== undefined && (
        <h2>
          {people.value.length + demoGraph.value.people.length} people live on this street, and you know{' '}
          {people.value.length}. Say something.
        </h2>
      )}
      <p class="quiet">Here you see who hears it, and why others do not.</p>
    </section>
  );
}

function AboutMessage({ message }: { readonly message: MessageView }): VNode {
  return (
    <section class="explain" aria-label="About this message">
      <header>
        <h2>{message.text}</h2>
        {isHeld.value && demoGraph.value === undefined && (
          <button class="text" onClick={() => show(shown.value)}>
            Follow new ones
          </button>
        )}
      </header>
      <ol class="steps">
        <Origin message={message} />
        {message.group === undefined ? <Friends message={message} /> : <Members message={message} />}
      </ol>
      {!message.mine && <DemoGossipExplanation message={message} />}
      {message.mine && message.group !== undefined && <OwnMessageActions message={message} group={message.group} />}
    </section>
  );
}

function OwnMessageActions({ message, group }: { readonly message: MessageView; readonly group: string }): VNode {
  return (
    <p class="ours">
      <button onClick={() => startEditing(message)}>Change it</button>{' '}
      <button class="text no" onClick={() => void attempt({ do: 'take-back', group, id: message.id })}>
        Take it back
      </button>
    </p>
  );
}

function Origin({ message: { mine, from, group, at, hops } }: { readonly message: MessageView }): VNode {
  const who = mine
    ? 'You said it'
    : from === undefined
      ? 'It came to you'
      : group === undefined
        ? `${nameOf(from)} ${isPassedOn(hops) ? 'passed it on to you' : 'told you'}`
        : `${nameOf(from)} wrote it`;
  const where = group === undefined || autoGroupCreatedMs(group) !== undefined ? '' : `in ${group}`;
  const left = group === undefined ? hops : config.value.hops;
  return (
    <li style={{ '--heat': heat(left) }}>
      <b>{who}</b> {group === undefined ? <HopIndicator left={hops} /> : <span>{where}</span>}
      <time>{time(at)}</time>
    </li>
  );
}

/**
 * Guesses whether a friend forwarded a message or wrote it. Gossip has no author, so this assumes that the friend's
 * `hops` equals the user's.
 */
function isPassedOn(hops: number): boolean {
  return hops < config.value.hops - 1;
}

function withState(fates: readonly DeliveryView[], ...states: readonly DeliveryView['state'][]): readonly string[] {
  return fates.filter(({ state }) => states.includes(state)).map(({ peer }) => peer);
}

function Friends({ message: { fates, from, hops, mine } }: { readonly message: MessageView }): VNode {
  const others = fates.filter(({ peer }) => peer !== from);
  const [told, flying, had] = [withState(others, 'has'), withState(others, 'sent'), withState(others, 'had')];
  const isEnd = !mine && hops === 0;
  const reasons = isEnd ? [] : reasonsIn(others);
  return (
    <>
      {told.length > 0 && (
        <li class="has" style={{ '--heat': heat(hops - 1) }}>
          <b>You told {list(told)}</b> <HopIndicator left={Math.max(0, hops - 1)} />
        </li>
      )}
      {flying.length > 0 && (
        <li class="wait">
          <span>On its way to {list(flying)}</span>
        </li>
      )}
      {had.length > 0 && (
        <li class="plain">
          <span>
            {list(had)} knew it already{told.length === 0 ? '' : ', so you sent no copy'}
          </span>
        </li>
      )}
      {reasons.map(([reason, peers]) => (
        <UndeliveredRow key={reason.one} reason={reason} peers={peers} />
      ))}
      {isEnd && (
        <li class="plain">
          <span>It had no hops left, so it ends with you</span>
        </li>
      )}
    </>
  );
}

function reasonsIn(fates: readonly DeliveryView[]): readonly (readonly [DeliveryReason, readonly string[]])[] {
  const found = new Map<DeliveryReason, string[]>();
  for (const fate of fates) {
    const reason = reasonOf(fate);
    if (reason !== undefined) found.set(reason, [...(found.get(reason) ?? []), fate.peer]);
  }
  return [...found];
}

/** Lists a group message's delivery states. A large group has no receipts, so its online members are only `here`. */
function Members({ message: { fates } }: { readonly message: MessageView }): VNode {
  const [has, here, away] = [withState(fates, 'has'), withState(fates, 'here'), withState(fates, 'away')];
  return (
    <>
      {has.length > 0 && (
        <li class="has" style={{ '--heat': 0.6 }}>
          <b>
            {list(has)} {has.length === 1 ? 'has' : 'have'} it
          </b>
        </li>
      )}
      {here.length > 0 && (
        <li class="has" style={{ '--heat': 0.6 }}>
          <b>{list(here)}</b>{' '}
          <span>
            {here.length === 1 ? 'is' : 'are'} here, and {here.length === 1 ? 'has' : 'have'} it now or in a moment
          </span>
        </li>
      )}
      {away.length > 0 && (
        <li class="wait">
          <span>
            {list(away)} {away.length === 1 ? 'gets' : 'get'} it when back, from anybody who is here then
          </span>
        </li>
      )}
    </>
  );
}
