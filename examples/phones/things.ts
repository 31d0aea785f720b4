/** The offers of the story. */
import type { Offer } from '../lend/src/lend.ts';
import { DRAWINGS } from './drawings.ts';

const THINGS = {
  ladder: { what: 'Step ladder', note: 'It reaches any ceiling.', for: 'far' },
  drill: { what: 'Cordless drill', note: 'With bits for wood and stone.', for: 'far' },
  bike: { what: 'City bike', note: 'Free on weekdays.', for: 'far' },
  guitar: { what: 'Guitar', note: 'It has new strings.', for: 'far' },
  tent: { what: 'Tent for two', note: 'Dry, and up in five minutes.', for: 'far' },
  keys: { what: 'Keys to my flat', note: 'I am away in August.', for: 'friends' },
} as const;

export async function offerOf(id: keyof typeof THINGS, name: string): Promise<Offer['data']> {
  return { id, name, ...THINGS[id], photo: await jpegOf(DRAWINGS[id]), isTaken: false };
}

async function jpegOf(svg: string): Promise<Uint8Array> {
  const image = new Image();
  await new Promise((loaded, failed) => {
    image.onload = loaded;
    image.onerror = failed;
    image.src = `data:image/svg+xml,${encodeURIComponent(svg)}`;
  });
  const canvas = Object.assign(document.createElement('canvas'), { width: 640, height: 480 });
  canvas.getContext('2d')?.drawImage(image, 0, 0, canvas.width, canvas.height);
  // A blob would wait until the page is idle, which takes seconds while three phones start.
  const [, base64] = canvas.toDataURL('image/jpeg', 0.85).split(',');
  return Uint8Array.from(atob(base64), (character) => character.charCodeAt(0));
}
