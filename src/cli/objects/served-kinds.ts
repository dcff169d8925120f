/** The kinds that the fleet serves, and the kind that a name on the command line refers to. */

import type { ServedKind } from "#api/requests/kind-finder.ts";
import { unservedKindError } from "#api/rules/manifests/unserved-kind.ts";
import { UsageError } from "#lib/errors.ts";
import { nearestWord } from "#lib/nearest-word.ts";

export type { ServedKind };

/** The words of the manual and the dashboard for kinds that the API calls otherwise. A served kind of that name wins. */
export const ownWords: ReadonlyMap<string, string> = new Map([
  ["board", "nodes"],
  ["claim", "persistentvolumeclaims"],
  ["volume", "persistentvolumes"],
]);

export class ServedKinds {
  readonly #kinds: readonly ServedKind[];

  /** The order of `kinds` matters: a name resolves to the first group and version that has it. */
  constructor(kinds: readonly ServedKind[]) {
    this.#kinds = kinds;
  }

  /** Finds a kind by any of its names: `pods`, `po`, `Pod`, `deployments.apps` or `deployments.v1.apps`. */
  find(word: string): ServedKind | undefined {
    const [name = "", ...qualifiers] = word.toLowerCase().split(".");
    const qualifier = qualifiers.join(".");
    const found = this.#kinds.find(
      (kind) =>
        hasName(kind, name) && ["", kind.group, kind.version, `${kind.version}.${kind.group}`].includes(qualifier),
    );
    const meant = ownWords.get(word.toLowerCase().replace(/s$/, ""));
    return found ?? (meant === undefined ? undefined : this.find(meant));
  }

  /** Whether the word names a kind or a category. */
  has(word: string): boolean {
    return this.find(word) !== undefined || this.#kinds.some(({ categories }) => categories.includes(word));
  }

  /** Returns the kind with this name, or all kinds of this category. Throws `UsageError` if there is none. */
  kindsNamed(word: string): readonly ServedKind[] {
    const kind = this.find(word);
    if (kind !== undefined) return [kind];
    const members = this.preferredKinds().filter(({ categories }) => categories.includes(word));
    if (members.length > 0) return members;
    throw new UsageError(`the fleet has no kind ${JSON.stringify(word)}: see \`bramble api-resources\``);
  }

  findKindOfObject(apiVersion: string, kind: string): ServedKind | undefined {
    return this.#kinds.find(
      (each) => each.kind === kind && (each.group === "" ? "" : `${each.group}/`) + each.version === apiVersion,
    );
  }

  /** The kind of an object in a manifest. Throws `UsageError` where it is not served. */
  kindOfObject(apiVersion: string, kind: string): ServedKind {
    const found = this.findKindOfObject(apiVersion, kind);
    if (found !== undefined) return found;
    const near = nearestWord(
      kind,
      this.#kinds.map((each) => each.kind),
    );
    throw unservedKindError(apiVersion, kind, near);
  }

  /** Returns the preferred version of each kind that supports all of `verbs`. Skips kinds without any verb. */
  preferredKinds(verbs: readonly string[] = []): readonly ServedKind[] {
    return this.#kinds.filter(
      (kind) =>
        this.#kinds.find(({ group, plural }) => group === kind.group && plural === kind.plural) === kind &&
        kind.verbs.length > 0 &&
        verbs.every((verb) => kind.verbs.includes(verb)),
    );
  }
}

export function hasName({ plural, singular, shortNames, kind }: ServedKind, word: string): boolean {
  return [plural, singular, kind.toLowerCase(), ...shortNames].includes(word);
}
