/** A link for the camera of a phone. */
import { generate } from 'lean-qr';
import type { VNode } from 'preact';

/** White around the code, in its own squares. Cameras need it. */
const MARGIN = 3;

/** One path, so it is sharp at any size. Dark on white also at night, since cameras want it so. */
export function QrCode({ text, name }: { readonly text: string; readonly name: string }): VNode {
  const code = generate(text);
  let path = '';
  for (let y = 0; y < code.size; y += 1)
    for (let x = 0; x < code.size; x += 1) if (code.get(x, y)) path += `M${x} ${y}h1v1h-1z`;
  const side = code.size + 2 * MARGIN;
  return (
    <svg class="qr" viewBox={`${-MARGIN} ${-MARGIN} ${side} ${side}`} role="img" aria-label={name}>
      <path d={path} />
    </svg>
  );
}
