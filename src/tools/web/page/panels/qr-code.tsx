/** Renders a link as a QR code in SVG. */
import { generate } from 'lean-qr';
import type { VNode } from 'preact';

/** The width of the blank border that scanners need around a QR code, in modules (the code's squares). */
const MARGIN = 3;

/** One SVG path stays sharp at any size. The code is dark on white even in dark mode, as scanners expect. */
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
