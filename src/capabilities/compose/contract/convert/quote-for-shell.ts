/**
 * Quotes every word, so that a shell reads it literally. shlex quotes only some, and in another way. The text is part of
 * a pod's template, so each change of its form restarts the pod.
 */
export function quoteForShell(...words: readonly string[]): string {
  return words.map((word) => `'${word.replaceAll("'", "'\\''")}'`).join(" ");
}
