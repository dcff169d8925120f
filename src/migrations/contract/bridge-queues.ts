/**
 * Whether release 0.7.0 has written this state of a bridge's queue. It sent retained messages without leaving marks, and wrote
 * all eleven numbers. Later releases leave out the zeros at the end, and never write exactly that many.
 */
export function isStateWithoutMarks(numbers: readonly number[]): boolean {
  return numbers.length === 11;
}
