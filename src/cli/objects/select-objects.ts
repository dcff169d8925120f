/** Finds the objects that a command names, selects with `-l`, or takes with `--all`. */

import { parsePlainList } from "#api/requests/plain-objects.ts";
import { UsageError } from "#lib/errors.ts";
import { findWorkloadTargets } from "./application-targets.ts";
import type { PlaceFlags } from "./object-options.ts";
import type { ObjectSession } from "./object-session.ts";
import { parseTargets, type Target } from "./targets.ts";

export interface SelectionFlags extends PlaceFlags {
  readonly selector?: string;
  readonly all?: boolean;
}

export type NamedTarget = Target & { readonly name: string };

/** An application stands for all its workloads. Throws `UsageError` for a kind without names, unless the flags select objects. */
export async function selectObjects(
  session: ObjectSession,
  words: readonly string[],
  flags: SelectionFlags,
): Promise<NamedTarget[]> {
  const { selector, all } = flags;
  const workloads = await findWorkloadTargets(session, words, flags);
  if (workloads !== undefined) return workloads;
  const found = parseTargets(session.kinds, words).map(async ({ kind, name }) => {
    if (name !== undefined) return [{ kind, name }];
    if (selector === undefined && !all) throw new UsageError("name an object, select some with -l, or use --all");
    const query = selector === undefined ? {} : { labelSelector: selector };
    const list = await session.request({ method: "GET", path: session.pathOf({ kind, name }), query });
    return parsePlainList(list).items.map(({ metadata }) => ({ kind, name: metadata.name ?? "" }));
  });
  return (await Promise.all(found)).flat();
}

/** Splits the arguments into object names, which come first, and changes: `KEY=VALUE`, or `KEY-` for null. */
export function splitObjectsAndChanges(words: readonly string[]): {
  objects: string[];
  changes: Map<string, string | null>;
} {
  const isChange = (word: string) => /=/.test(word) || /^[^/]*[^-/]-$/.test(word) || /\/[^/]+-$/.test(word);
  const first = words.findIndex(isChange);
  const objects = first === -1 ? [...words] : words.slice(0, first);
  const changes = new Map<string, string | null>();
  for (const word of first === -1 ? [] : words.slice(first)) {
    const [, key, value] = /^([^=]+)=(.*)$/s.exec(word) ?? [];
    if (key !== undefined && value !== undefined) changes.set(key, value);
    else if (word.endsWith("-")) changes.set(word.slice(0, -1), null);
    else throw new UsageError(`${JSON.stringify(word)} is neither KEY=VALUE nor KEY-`);
  }
  return { objects, changes };
}
