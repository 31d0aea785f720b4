/** Renders a message's attachments: images, audio and video inline, and other files as downloads. */
import { useEffect, useState } from 'preact/hooks';
import type { VNode } from 'preact';
import type { Attachment } from '../../../../extensions/groups/files/attachment.ts';
import type { MessageView } from '../../page-protocol.ts';
import { addressOf, problem, progress } from '../ui-state.ts';
import { bytes } from '../text-formatting.ts';

/** The largest image that loads without a click, the same as a group's limit for automatic downloads. */
const MAX_PICTURE_BYTES: number = 16 * 2 ** 20;

export function Attachments({
  message: { files = [], moreFiles, group = '' },
}: {
  readonly message: MessageView;
}): VNode | null {
  if (files.length === 0) return null;
  return (
    <div class="files">
      {files.map((attachment) => (
        <AttachmentView key={attachment.file} of={attachment} group={group} />
      ))}
      {moreFiles !== undefined && <p class="quiet">And {moreFiles} more, which this page does not show.</p>}
    </div>
  );
}

function AttachmentView({ of, group }: { readonly of: Attachment; readonly group: string }): VNode {
  const { file, name, size, type } = of;
  const { loadedBytes = 0, from = 0 } = progress.value.get(file) ?? {};
  const [kind] = type.split('/');
  // Images up to `MAX_PICTURE_BYTES` load without a click. Other attachments wait until the user asks for them.
  const [isWanted, want] = useState(kind === 'image' && size <= MAX_PICTURE_BYTES);
  const isHere = loadedBytes === size;
  const address = useAddress(group, of, isHere || isWanted);
  // If this browser cannot decode the format, fall back to a download link.
  const [hasFailed, fail] = useState(false);
  const onError = (): void => fail(true);
  const link = (
    <a class="file" href={address!} download={name}>
      {name} <span>{bytes(size)}</span>
    </a>
  );
  if (address !== undefined && !hasFailed && kind === 'image')
    return (
      <a href={address} target="_blank" rel="noreferrer">
        <img src={address} alt={name} onError={onError} />
      </a>
    );
  if (address !== undefined && !hasFailed && (kind === 'video' || kind === 'audio'))
    return (
      <>
        {kind === 'video' ? (
          <video src={address} controls autoplay={!isHere} aria-label={name} onError={onError} />
        ) : (
          <audio src={address} controls aria-label={name} onError={onError} />
        )}
        {link}
      </>
    );
  if (address !== undefined) return link;
  return (
    <div class="file">
      {name} <span>{stateOf(size, loadedBytes, from, isWanted)}</span>
      {loadedBytes > 0 && <progress value={loadedBytes} max={size} aria-label={`Loading ${name}`} />}
      {!isWanted && from === 0 && (
        <button class="text" onClick={() => want(true)}>
          {kind === 'video' || kind === 'audio' ? 'Play' : 'Load'}
        </button>
      )}
    </div>
  );
}

function stateOf(size: number, loadedBytes: number, from: number, isWanted: boolean): string {
  if (from > 0) return `${bytes(loadedBytes)} of ${bytes(size)}`;
  return isWanted ? 'Nobody who has it is here. It comes when they are back.' : bytes(size);
}

/** Returns an attachment's URL, which it requests only once `isWanted` is true. */
function useAddress(group: string, of: Attachment, isWanted: boolean): string | undefined {
  const [address, found] = useState<string | undefined>();
  useEffect(() => {
    if (!isWanted) return undefined;
    let given: string | undefined;
    let isOver = false;
    const end = (): void => {
      if (given?.startsWith('blob:') === true) URL.revokeObjectURL(given);
    };
    addressOf(group, of).then(
      (one) => {
        given = one;
        if (isOver) end();
        else found(one);
      },
      // Show the error, because the progress alone cannot tell a full disk from an offline sender.
      (error: Error) => void (isOver || (problem.value = error.message)),
    );
    return () => {
      isOver = true;
      end();
    };
  }, [group, of.file, isWanted]);
  return address;
}
