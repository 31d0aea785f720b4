/** A class with a rule, whose method changes it before it throws. */
import * as z from 'zod';
import { args } from '../../../../src/wrapper/args.ts';

export class Hall {
  seats = new Map<number, string>();
  paid: string[] = [];
  /** Calls of `book`, replays included. */
  runs = 0;

  book(seat: number, who: string): number {
    this.runs += 1;
    this.paid.push(`${who} ${seat}`);
    if (this.seats.has(seat)) throw new Error('taken');
    return this.seats.set(seat, who).size;
  }

  bookPair(seat: number, who: string): number {
    this.book(seat, who);
    return this.book(seat + 1, who);
  }

  /** A class that declares this has to compile, too. */
  toString(): string {
    return this.paid.join();
  }

  free(seat: number): void {
    this.seats.delete(seat);
  }
}

export function hallOptions(hall: Hall) {
  const save = () => ({ seats: [...hall.seats], paid: hall.paid });
  const load = ({ seats, paid }: ReturnType<typeof save>) => void Object.assign(hall, { seats: new Map(seats), paid });
  return {
    methods: { book: args(z.number(), z.string()), bookPair: args(z.number(), z.string()), free: z.number() },
    reset: () => load({ seats: [], paid: [] }),
    existing: 'discard' as const,
    snapshot: { save, load },
    inPlace: true as const,
  };
}
