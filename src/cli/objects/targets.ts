/** Parses the objects that a command names: `pods`, `pod web-0`, `pod/web-0 node/b1`, `pods,nodes -l app=web`. */
import { UsageError } from "#lib/errors.ts";
import type { ServedKind, ServedKinds } from "./served-kinds.ts";

export interface Target {
  readonly kind: ServedKind;
  /** The object's name; undefined selects all objects of the kind. */
  readonly name: string | undefined;
  /** By default the session's. */
  readonly namespace?: string | undefined;
}

/** Parses arguments such as `pod web-0` or `pod/web-0` into kinds and names. Throws `UsageError`. */
export function parseTargets(kinds: ServedKinds, words: readonly string[]): Target[] {
  const [first, ...names] = words;
  if (first === undefined) throw new UsageError("name the objects with their kind, as in `pod web-0` or `pod/web-0`");
  if (first.includes("/")) return words.map((word) => parseKindSlashName(kinds, word));
  const meant = first.split(",").flatMap((word) => kinds.kindsNamed(word));
  if (names.length === 0) return meant.map((kind) => ({ kind, name: undefined }));
  if (names.some((name) => name.includes("/")))
    throw new UsageError("either give kinds with names, as in `pod/web-0`, or one kind and then names");
  return meant.flatMap((kind) => names.map((name) => ({ kind, name })));
}

/** The words that `parseTargets` looks up as kinds. */
export function kindWords(words: readonly string[]): readonly string[] {
  const [first = ""] = words;
  return first.includes("/") ? words.flatMap((word) => word.split("/", 1)) : first.split(",");
}

/** Parses exactly one named object. Throws `UsageError`. */
export function parseTarget(kinds: ServedKinds, words: readonly string[]): Target & { readonly name: string } {
  const [word = ""] = words;
  if (words.length === 1 && !word.includes("/") && kinds.find(word) === undefined)
    throw new UsageError(`add the kind of ${word}, as in \`app/${word}\` or \`daemonset/${word}\``);
  const [target, ...more] = parseTargets(kinds, words);
  if (target?.name === undefined || more.length > 0) throw new UsageError("name one object, as in `daemonset/web`");
  return { ...target, name: target.name };
}

function parseKindSlashName(kinds: ServedKinds, word: string): Target {
  const [type = "", name, ...rest] = word.split("/");
  if (name === undefined || name === "" || rest.length > 0)
    throw new UsageError(`${JSON.stringify(word)} is not KIND/NAME, as in pod/web-0`);
  const [kind] = kinds.kindsNamed(type);
  if (kind === undefined) throw new UsageError(`the fleet has no kind ${JSON.stringify(type)}`);
  return { kind, name };
}
