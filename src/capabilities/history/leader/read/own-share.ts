/** Tells a reader who may not list boards when an absence has taken pods of the reader's applications. */
import { nameApplication } from "#api/rules/applications/application-name.ts";
import type { PluginStore } from "#apiserver/storage/plugin-store.ts";
import type { StoredEntry } from "../record/stored-entry.ts";
import { findNamespace } from "../record/stored-history.ts";

/** Returns the absence without its boards and without others' applications; undefined if it took none of the reader's. */
export async function findOwnShare(
  entry: StoredEntry,
  store: PluginStore,
  mayRead: (namespace: string) => Promise<boolean>,
): Promise<StoredEntry | undefined> {
  if (entry.type !== "absence") return undefined;
  const affected: string[] = [];
  const names = new Set<string>();
  for (const text of entry.affected ?? []) {
    const [namespace = "", name = ""] = text.split("/");
    if (!(await mayRead(namespace))) continue;
    // An earlier namespace of that name had another owner.
    const created = (await findNamespace(store, namespace))?.creationTimestamp;
    if (created === undefined || Date.parse(created) > Date.parse(entry.startsAt)) continue;
    affected.push(text);
    names.add(nameApplication({ namespace, name }));
  }
  if (affected.length === 0) return undefined;
  const { boards: _boards, detail: _detail, kind: _kind, name: _name, page: _page, ...rest } = entry;
  return { ...rest, title: `A board with pods of ${[...names].join(", ")} is offline`, affected };
}
