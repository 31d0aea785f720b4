/** Connects the page to the room. room.ts has all that goes through hearsay. */
import { roomOf, type Member } from 'hearsay/gossip';
import { find } from './elements.ts';
import { openLog, type Entry } from './log.ts';
import { drawPeople } from './people.ts';
import { enter, MAX_EARLIER, MAX_TEXT, type Page, type Person } from './room.ts';

declare const RELAY: string; // main.ts fills it in.

const NAMES = 'Badger Crane Finch Fox Heron Lynx Marten Newt Otter Puffin Robin Seal Stoat Swift Wren'.split(' ');

onhashchange = () => location.reload();
const room = roomOfLink();
history.replaceState(null, '', `#${room}`);
localStorage['name'] ||= NAMES[Math.floor(Math.random() * NAMES.length)];

const [floor, problem, reader] = [find('.floor'), find('.problem'), find<HTMLSelectElement>('select')];
const [nameInput, textInput] = [find<HTMLInputElement>('#name'), find<HTMLInputElement>('#text')];
const log = openLog(`lines/${room}`);
let others: readonly Member<Person>[] = [];
let pointer: Person['pointer'] = null;

const ownName = (): string => localStorage['name'] as string;
const ownEntries = (to?: string): Entry[] => log.entries.filter((entry) => entry.by === undefined && entry.to === to);
const keepOwn = (line: Entry): void => log.add({ ...line, state: 'waiting' });

const page: Page = {
  say: keepOwn,
  whisper: keepOwn,
  // The user's lines from another tab come here, too.
  onLine: async (line, { by }) => (by === (await me.id) ? keepOwn(line) : log.add({ ...line, by })),
  ownLines: () => ownEntries().slice(-MAX_EARLIER),
  onEarlier(lines, by) {
    for (const line of lines) log.add({ ...line, by }, log.entries.findLastIndex(({ at }) => at <= line.at) + 1);
  },
  onMembers(all) {
    others = all.filter(({ isMe }) => !isMe);
    drawPeople(others);
    const count = others.length === 0 ? 'Only you are here' : `${others.length + 1} people are here`;
    if (find('.count').textContent !== count) find('.count').textContent = count;
  },
  onStatus({ connection, unconfirmed }) {
    document.body.dataset['connection'] = connection;
    // Until the node runs, the count lacks the lines from before a reload.
    const isAllSent = unconfirmed === 0 && connection !== 'connecting';
    log.mark(
      log.entries.filter(({ state }) => isAllSent && state === 'waiting'),
      'sent',
    );
  },
  onLost: (to, count) => log.mark(ownEntries(to).slice(-count), 'lost'),
  onError: ({ message }) => (problem.textContent = message),
};
const me = enter(room, page, RELAY);
const present = (): void => me.present({ name: ownName(), pointer });

function roomOfLink(): string {
  try {
    return roomOf(location.hash);
  } catch (error) {
    document.body.dataset['connection'] = 'damaged';
    throw error;
  }
}

/** @returns why the text stays in its field, or `''` */
function send(text: string): string {
  const line = { id: Math.random(), name: ownName(), text, at: Date.now() };
  const member = others.find(({ id }) => id === reader.value);
  if (text.length > MAX_TEXT) return `This has ${text.length} characters, and a line can have ${MAX_TEXT}.`;
  if (reader.value === '') page.say(line);
  else if (member === undefined) return `${reader.selectedOptions[0]!.text} is not here, so nothing was sent.`;
  else page.whisper({ ...line, to: member.id, toName: member.value.name });
  textInput.value = '';
  return '';
}

function point(event: PointerEvent): void {
  const { left, top, width, height } = floor.getBoundingClientRect();
  const within = (share: number): number => Math.min(1, Math.max(0, share));
  pointer = [within((event.clientX - left) / width), within((event.clientY - top) / height)];
  present();
}

floor.onpointermove = point;
floor.onpointerdown = point;
// A finger's pointer stays where it was lifted.
floor.onmouseleave = () => ((pointer = null), present());
nameInput.value = ownName();
nameInput.oninput = () => ((localStorage['name'] = nameInput.value.trim() || 'Somebody'), present());
onstorage = ({ key }) => key === 'name' && ((nameInput.value = ownName()), present());
find('form').onsubmit = (event) => {
  event.preventDefault();
  if (textInput.value.trim() !== '') problem.textContent = send(textInput.value.trim());
};
find('form').oninput = () => (problem.textContent = '');
find('.copy').onclick = ({ target }) => {
  const say = (text: string): void => void ((target as HTMLElement).textContent = text);
  void navigator.clipboard.writeText(location.href).then(() => (say('Copied'), setTimeout(say, 2_000, 'Copy link')));
};
present();
