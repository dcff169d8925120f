/** Estimates the cost of a regular expression in RE2's syntax, before it is compiled. */

/** The size limit of a regular expression. A pattern for IPv6 addresses, among the largest in use, has about 1,000. */
export const patternSizeMax = 20_000;

/** Matches a counted repetition, a quoted text, an escape, a class, or any other character. */
const token = /\{(\d+)(?:,(\d*))?\}|\\Q.*?(?:\\E|$)|\\x\{\w{1,8}\}|\\.|\[\^?\]?(?:\[:\^?\w+:\]|\\.|[^\]])*\]?|./gs;

/**
 * The number of characters and classes in a pattern once its repetitions are written out: `[a-z]{3}x` has 4. Compiling
 * takes this many steps, and so does matching one character at worst. A text longer than the limit is not read.
 */
export function patternSize(pattern: string): number {
  if (pattern.length > patternSizeMax) return pattern.length;
  const groupStarts: number[] = [];
  let size = 0;
  /** The size of the element that a repetition would repeat. */
  let last = 0;
  for (const [text, least, most] of pattern.matchAll(token)) {
    const before = size;
    if (text === "(") groupStarts.push(size);
    if (least !== undefined) size += last * Math.max(0, Number(most || least) - 1);
    else size += text.startsWith("\\Q") ? text.length : 1;
    if (!(size <= patternSizeMax)) return Number.POSITIVE_INFINITY;
    last = size - (text === ")" ? (groupStarts.pop() ?? 0) : before);
  }
  return size;
}

/** Why a pattern is too large to compile; undefined if it is not. */
export function checkPatternSize(pattern: string): string | undefined {
  if (patternSize(pattern) <= patternSizeMax) return undefined;
  return `must have no more than ${patternSizeMax} characters, with repetitions such as {100} written out`;
}
