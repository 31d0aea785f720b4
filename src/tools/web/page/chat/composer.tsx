/** The composer: the input for the open conversation's draft, with attachments and editing. */
import { signal, type Signal } from '@preact/signals';
import { useEffect, useRef } from 'preact/hooks';
import type { VNode } from 'preact';
import type { MessageView } from '../../page-protocol.ts';
import { messagesIn, titleOf } from '../conversations.ts';
import { myRole } from '../panels/roles.tsx';
import { attach, attempt, demoGraph, config, drafts, conversation, problem, type MessageDraft } from '../ui-state.ts';
import { bytes, times } from '../text-formatting.ts';

const MAX_TEXT = 2_000;
const MAX_FILES = 20;

const EMPTY: MessageDraft = { text: '', files: [] };
const isBusy: Signal<boolean> = signal(false);

function draft(): MessageDraft {
  return drafts.value[conversation.value] ?? EMPTY;
}

function write(change: Partial<MessageDraft>): void {
  drafts.value = { ...drafts.value, [conversation.value]: { ...draft(), ...change } };
}

function clear(group: string): void {
  drafts.value = { ...drafts.value, [group]: EMPTY };
}

/** Loads one of the user's messages into the composer for editing. */
export function startEditing({ id, text, group = '', isFixed }: MessageView): void {
  if (isFixed === true)
    return void (problem.value = 'The page shows only a part of this message, so it cannot change it.');
  drafts.value = { ...drafts.value, [group]: { text, files: [], changes: id } };
  document.getElementById('say')?.focus();
}

function add(files: Iterable<File>): void {
  if (conversation.value === '')
    return void (problem.value = 'Photos and files go to a friend or a group. Choose one above.');
  const all = [...draft().files, ...files];
  if (all.length > MAX_FILES) problem.value = `You can send ${MAX_FILES} files at once.`;
  write({ files: all.slice(0, MAX_FILES) });
}

async function submit(): Promise<void> {
  const group = conversation.value;
  const { text: written, files, changes } = draft();
  // Without a text, send the file names, for clients that cannot show attachments.
  const text = written.trim() || files.map(({ name }) => name).join(', ');
  if (text === '' || isBusy.value) return;
  if (text.length > MAX_TEXT)
    return void (problem.value = `That is ${times(text.length - MAX_TEXT, 'character', 'characters')} too long.`);
  isBusy.value = true;
  const isSent = await send(group, text, files, changes);
  isBusy.value = false;
  if (!isSent) return;
  if (group === '' && config.value.hops === 0)
    return void (problem.value = 'Nobody heard that. Choose above who may, and say it again.');
  document.querySelector('.rows')?.scrollTo(0, 0);
  // Retain any text that the user typed while the message was being sent.
  const now = drafts.value[group] ?? EMPTY;
  const rest = now.text.startsWith(written) ? now.text.slice(written.length) : now.text;
  drafts.value = { ...drafts.value, [group]: { text: rest, files: now.files.filter((one) => !files.includes(one)) } };
}

async function send(group: string, text: string, files: readonly File[], changes?: string): Promise<boolean> {
  if (changes !== undefined) return attempt({ do: 'edit', group, id: changes, text });
  if (group === '') return attempt({ do: 'say', text });
  try {
    const attached = await Promise.all(files.map((file) => attach(group, file)));
    return await attempt({ do: 'say', text, group, ...(attached.length > 0 && { files: attached }) });
  } catch (error) {
    problem.value = (error as Error).message;
    return false;
  }
}

function hint(): string {
  if (demoGraph.value !== undefined) return 'Say something, watch it go';
  return myRole.value === 'reader' ? 'You can only read here' : `Write to ${titleOf(conversation.value)}`;
}

export function Composer(): VNode {
  const field = useRef<HTMLTextAreaElement>(null);
  useEffect(() => {
    // No autofocus on a touch screen, where the keyboard would hide the friend graph.
    if (document.activeElement === document.body && matchMedia('(pointer: fine)').matches) field.current!.focus();
  }, []);
  const { text, changes } = draft();
  const onKeyDown = (event: KeyboardEvent): void => {
    if (event.key === 'ArrowUp' && text === '') {
      const last = messagesIn(conversation.value).findLast(({ mine }) => mine);
      if (last?.group === undefined) return;
      event.preventDefault();
      startEditing(last);
    }
    if (event.key === 'Escape' && changes !== undefined) clear(conversation.value);
    // Safari ends an IME composition before the Enter that confirms it, and marks that key only with code 229.
    const isComposing = event.isComposing || (event as { readonly keyCode: number }).keyCode === 229;
    if (event.key !== 'Enter' || event.shiftKey || isComposing) return;
    event.preventDefault();
    void submit();
  };
  const onPaste = (event: ClipboardEvent): void => {
    const files = event.clipboardData?.files ?? [];
    if (files.length === 0) return;
    event.preventDefault();
    add(files);
  };
  const isReader = myRole.value === 'reader';
  return (
    <form
      class="say"
      onSubmit={(event) => {
        event.preventDefault();
        void submit();
      }}
    >
      <DraftExtras />
      {conversation.value !== '' && !isReader && <FilePicker />}
      <textarea
        id="say"
        ref={field}
        rows={1}
        autocomplete="off"
        enterkeyhint="send"
        aria-label={hint()}
        placeholder={hint()}
        readOnly={isReader}
        value={text}
        onInput={({ currentTarget: { value } }) => write({ text: value })}
        onKeyDown={onKeyDown}
        onPaste={onPaste}
      />
      <button class="primary" disabled={isBusy.value || isReader}>
        {isBusy.value ? 'One moment …' : changes === undefined ? 'Say it' : 'Change it'}
      </button>
      {problem.value !== '' && (
        <p class="problem" role="alert">
          {problem.value}
        </p>
      )}
    </form>
  );
}

function FilePicker(): VNode {
  const choose = ({ currentTarget }: { readonly currentTarget: HTMLInputElement }): void => {
    add(currentTarget.files ?? []);
    currentTarget.value = '';
  };
  return (
    <label class="choose" title="Add photos or files">
      <input type="file" multiple onChange={choose} />
      <span aria-hidden="true">+</span>
      <span class="hidden">Add photos or files</span>
    </label>
  );
}

/** Shows the draft's attachments, or the notice that a message is being edited. */
function DraftExtras(): VNode | null {
  const { files, changes } = draft();
  if (changes !== undefined)
    return (
      <p class="chosen">
        You are changing what you said.{' '}
        <button type="button" class="text" onClick={() => clear(conversation.value)}>
          Leave it
        </button>
      </p>
    );
  if (files.length === 0) return null;
  return (
    <ul class="chosen" aria-label="Goes along">
      {files.map((file) => (
        <li key={file}>
          {file.name} <span>{bytes(file.size)}</span>{' '}
          <button type="button" class="text" onClick={() => write({ files: files.filter((one) => one !== file) })}>
            Remove<span class="hidden"> {file.name}</span>
          </button>
        </li>
      ))}
    </ul>
  );
}
