import { UsageError } from "#lib/errors.ts";

/**
 * What a flag such as `--system` gives each board. A choice is `debian-13` for all boards, or `b2,b3=debian-13` for some, which
 * comes before one for all. Throws `UsageError` for an unknown board, and what `parse` throws.
 */
export function choosePerBoard<T>(
  flag: string,
  boards: readonly string[],
  choices: readonly string[],
  usual: T,
  parse: (name: string) => T,
): ReadonlyMap<string, T> {
  const chosen = new Map<string, T>();
  let forAll = usual;
  for (const choice of choices) {
    const [, names, text = ""] = /^(?:(.*)=)?(.*)$/s.exec(choice) ?? [];
    const value = parse(text);
    if (names === undefined) forAll = value;
    for (const name of names?.split(",") ?? []) {
      if (!boards.includes(name)) {
        throw new UsageError(`${flag} ${choice} names no board of this lab: it has ${boards.join(", ")}`);
      }
      chosen.set(name, value);
    }
  }
  return new Map(boards.map((name) => [name, chosen.get(name) ?? forAll]));
}
