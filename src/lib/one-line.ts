/** Makes untrusted text one line, without control characters that could end a header or control a terminal. */
export function toOneLine(text: string, lengthMax = Number.POSITIVE_INFINITY): string {
  const line = text
    .slice(0, lengthMax)
    .toWellFormed()
    .replace(/[\p{Cc}\u2028\u2029\u202a-\u202e\u2066-\u2069]+/gu, " ");
  return text.length > lengthMax ? `${line}…` : line;
}
