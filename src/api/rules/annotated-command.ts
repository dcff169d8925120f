/** A command for a container, as users write it into an annotation. */

export const commandAdvice = 'must be a shell command, or a JSON list such as ["redis-cli", "save"]';

/** A JSON list is a program with arguments, and any other text runs in `/bin/sh`. Undefined for a faulty list. */
export function parseAnnotatedCommand(text: string): readonly string[] | undefined {
  if (!/^\[\s*"[^"]*"\s*[,\]]/.test(text)) return ["/bin/sh", "-c", text];
  try {
    const words: unknown[] = JSON.parse(text);
    return words.every((word) => typeof word === "string") ? words : undefined;
  } catch {
    return undefined;
  }
}
