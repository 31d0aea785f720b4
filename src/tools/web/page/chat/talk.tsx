/** What was said in the open conversation, the oldest first. */
import type { VNode } from 'preact';
import type { Message } from '../../lines.ts';
import { Files } from './files.tsx';
import { Pips } from '../graph/pips.tsx';
import { messagesIn, newIn, open, othersIn, talks, titleOf } from '../places.ts';
import { show, shown, speakerOf } from '../graph/playback.ts';
import { Proposals } from '../panels/roles.tsx';
import { attempt, beyond, groups, home, nameOf, person, place } from '../state.ts';
import { day, list, time } from '../words.ts';

/** Who speaks again so soon needs no name, in ms. */
const RUN_MS: number = 5 * 60 * 1_000;
/** Without the full stop of its sentence. */
const LINK = /https?:\/\/[^\s<>"]*[^\s<>".,;:!?)]/g;

export function Talk(): VNode {
  const said = messagesIn(place.value);
  const { offline } = groups.value.find(({ name }) => name === place.value) ?? {};
  const isOnItsWay = said.findLast(({ mine }) => mine)?.fates.some(({ state }) => state === 'away') === true;
  return (
    <section class="timeline" aria-label="What was said">
      {talks.value.length > 0 && <Places />}
      <Proposals />
      {said.length > 0 && (
        // Another conversation begins at its end, too.
        <div class="rows" key={place.value}>
          <ol onKeyDown={walk}>
            {said.map((message, index) => (
              <Said key={message.id} message={message} before={said[index - 1]} />
            ))}
          </ol>
        </div>
      )}
      {said.length === 0 && <p class="quiet">{beginning()}</p>}
      {home.value !== '' && !said.some(({ mine }) => mine) && (
        <p class="quiet">Keep this tab open. It comes from {home.value}’s computer, and only opens while that is on.</p>
      )}
      {isOnItsWay && offline !== undefined && <p class="quiet">{offline}</p>}
    </section>
  );
}

function beginning(): string {
  if (beyond.value !== undefined) return 'A quiet street.';
  const others = othersIn(place.value);
  if (others.length === 0) return 'Nothing yet.';
  return `${list(others)} ${others.length === 1 ? 'is' : 'are'} here. Say hello.`;
}

function Places(): VNode {
  return (
    <nav class="places" aria-label="Conversations">
      {[...talks.value.map(({ name }) => name).reverse(), ''].map((name) => {
        const news = newIn(name).length;
        return (
          <button key={name} aria-current={name === place.value ? 'page' : undefined} onClick={() => open(name)}>
            <span>{titleOf(name)}</span>
            {news > 0 && (
              <b>
                {news}
                <span class="hidden"> new</span>
              </b>
            )}
          </button>
        );
      })}
    </nav>
  );
}

function Said({ message, before }: { readonly message: Message; readonly before: Message | undefined }): VNode {
  const { id, at, mine, from, group, text, hops, files, edited } = message;
  const choose = (): void => {
    person.value = '';
    show(id, true);
    void attempt({ do: 'explain', id });
  };
  const isNewDay = day(at) !== day(before?.at ?? Date.now());
  const isRun =
    group !== undefined && !isNewDay && before?.from === from && before?.mine === mine && at - before.at < RUN_MS;
  return (
    <li class={mine ? 'mine' : ''}>
      {isNewDay && <p class="day">{day(at)}</p>}
      <button aria-current={id === shown.value} onClick={choose}>
        <b class={isRun ? 'hidden' : ''}>{mine ? 'You' : speaker(message)}</b>
        <span class="text">{text === files?.map(({ name }) => name).join(', ') ? aboutFiles(files) : text}</span>
        <time>
          {edited === true && 'changed, '}
          {time(at)}
          {isWithAll(message) && <span title="Everybody has it"> ✓</span>}
        </time>
        {group === undefined && <Pips left={hops} />}
      </button>
      <Files message={message} />
      <Links text={text} />
    </li>
  );
}

/** Stands in the row of a message that has files and no words. */
function aboutFiles(files: NonNullable<Message['files']>): string {
  const kind = files.every(({ type }) => type.startsWith('image/')) ? 'photo' : 'file';
  return files.length === 1 ? `A ${kind}` : `${files.length} ${kind}s`;
}

/** Below the message, since that is a button. */
function Links({ text }: { readonly text: string }): VNode | null {
  const links = [...new Set(text.match(LINK))].filter((link) => URL.canParse(link));
  if (links.length === 0) return null;
  return (
    <div class="files">
      {links.map((link) => (
        <a key={link} class="file" href={link} target="_blank" rel="noreferrer">
          Open {new URL(link).host}
        </a>
      ))}
    </div>
  );
}

/** Of ours: whether everybody in the group has said so. */
function isWithAll({ mine, group, fates }: Message): boolean {
  return mine && group !== undefined && fates.length > 0 && fates.every(({ state }) => state === 'has');
}

/** Between friends of friends, nobody knows who began. Only pretend ones tell. */
function speaker({ id, from, group }: Message): string {
  if (from === undefined) return '';
  if (group !== undefined) return nameOf(from);
  return beyond.value === undefined ? `${nameOf(from)} told you:` : nameOf(speakerOf(id) || from);
}

/** The arrows go from message to message. */
function walk(event: KeyboardEvent): void {
  const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
  if (step === undefined) return;
  const rows = [...(event.currentTarget as HTMLElement).querySelectorAll('button')];
  const next = rows[rows.indexOf(document.activeElement as HTMLButtonElement) + step];
  if (next === undefined) return;
  event.preventDefault();
  next.focus();
}
