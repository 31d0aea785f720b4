import { create } from 'zustand';

export const COLUMNS = ['To do', 'Doing', 'Done'] as const;
export type Column = (typeof COLUMNS)[number];

export interface Card {
  readonly id: string;
  readonly title: string;
  readonly column: Column;
}

interface Board {
  readonly cards: readonly Card[];
  readonly add: (column: Column, title: string) => void;
  readonly change: (id: string, fields: Partial<Card>) => void;
  readonly remove: (id: string) => void;
}

export const useBoard = create<Board>((set) => ({
  cards: [],
  add: (column, title) => set(({ cards }) => ({ cards: [...cards, { id: crypto.randomUUID(), title, column }] })),
  change: (id, fields) =>
    set(({ cards }) => ({ cards: cards.map((one) => (one.id === id ? { ...one, ...fields } : one)) })),
  remove: (id) => set(({ cards }) => ({ cards: cards.filter((one) => one.id !== id) })),
}));
