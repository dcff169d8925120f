/** Edits the text of `authorized_keys`. Only lines with Bramble's mark are ever removed. Pure. */

const mark = " (added by Bramble)";

const isOwn = (line: string) => line.trimEnd().endsWith(mark);
const splitLines = (text: string) => text.match(/[^\n]*\n|[^\n]+/g) ?? [];

export function listOwnKeys(text: string): string[] {
  return splitLines(text)
    .filter(isOwn)
    .map((line) => line.trimEnd().slice(0, -mark.length));
}

/** A key that the owner has listed is not added again, because a second line would lift the options of the first. */
export function withKeys(text: string, keys: readonly string[]): string {
  const kept = splitLines(text).filter((line) => !isOwn(line));
  const isListed = (key: string) =>
    kept.some((line) => !line.trimStart().startsWith("#") && line.split(/\s+/).includes(key.split(" ")[1] ?? ""));
  const wanted = [...new Set(keys)].filter((key) => !isListed(key));
  if (listOwnKeys(text).join("\n") === wanted.join("\n")) return text;
  const others = kept.join("");
  const separator = others === "" || others.endsWith("\n") ? "" : "\n";
  return others + separator + wanted.map((key) => `${key}${mark}\n`).join("");
}
