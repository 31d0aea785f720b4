/** The offers of the story. */
import type { Offer } from '../lend/src/lend.ts';
import { shrink } from '../lend/src/photo.ts';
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
  const image = new Image();
  await new Promise((loaded, failed) => {
    image.onload = loaded;
    image.onerror = failed;
    image.src = `data:image/svg+xml,${encodeURIComponent(DRAWINGS[id])}`;
  });
  return { id, name, ...THINGS[id], photo: await shrink(image), isTaken: false };
}
