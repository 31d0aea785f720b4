/** Validates the options that the scenarios and {@link simulateApp} share. Sans-I/O. */
import { expect } from '../../base/errors.ts';

export function expectOneOf(field: string, value: string, allowed: readonly string[]): void {
  expect(allowed.includes(value), field, `to be one of ${allowed.join(', ')}`, value);
}

export function expectInteger(field: string, value: number, min: number, max: number): void {
  const isFit = Number.isSafeInteger(value) && value >= min && value <= max;
  expect(isFit, field, `to be a whole number from ${min} to ${max}`, value);
}

export function expectShare(field: string, value: number): void {
  expect(typeof value === 'number' && value >= 0 && value <= 1, field, 'to be a share from 0 to 1', value);
}
