import { useStatus } from 'hearsay/react';
import type { ReactNode } from 'react';
import { app } from './share.ts';
import { useBoard } from './store.ts';

/** A guest who types the address, or whose browser has forgotten the page, gets an empty board of their own. */
export function InviteHint(): ReactNode {
  const isEmpty = useBoard(({ cards }) => cards.length === 0);
  const { online } = useStatus(app);
  return isEmpty && online.length === 0 && <p>Were you invited? Open your link.</p>;
}
