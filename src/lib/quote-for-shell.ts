/** Quotes words for a shell, so that it reads each of them literally. */
export function quoteForShell(...words: readonly string[]): string {
  return words.map((word) => `'${word.replaceAll("'", "'\\''")}'`).join(" ");
}
