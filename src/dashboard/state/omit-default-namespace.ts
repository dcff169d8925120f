/** Pages call `default/notes` just `notes`. Topics and alerts, which other programs read, keep the namespace. */
export function omitDefaultNamespace(words: string): string {
  return words.replaceAll(/(^| )default\//g, "$1");
}
