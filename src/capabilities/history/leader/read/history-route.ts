/** Answers `GET /bramble/v1/history` from this voter's state, with the entries that the reader's roles allow. */

import { z } from "zod";
import { ApiError } from "#api/api-error.ts";
import { mapBoardsToSites } from "#api/board-sites.ts";
import { isNode } from "#api/kinds/kind-guards.ts";
import { nodeResource } from "#api/kinds/node.ts";
import { formatTime } from "#api/meta/time.ts";
import type { FilteredRequest } from "#apiserver/api-plugin.ts";
import { decodeObject } from "#apiserver/storage/object-codec.ts";
import { collectionPrefix } from "#apiserver/storage/object-key.ts";
import type { PluginStore } from "#apiserver/storage/plugin-store.ts";
import { historyPageFields } from "#previous-release/contract/history-page.ts";
import type { HistoryPage } from "../../contract/read-history.ts";
import type { FleetHistory } from "../record/fleet-history.ts";
import { isOpenKey, namespaceOfKey, parseStoredEntry, type StoredEntry } from "../record/stored-entry.ts";
import { findNamespaceUid, listEntryKeys } from "../record/stored-history.ts";
import { groupEntries } from "./group-entries.ts";
import { findOwnShare } from "./own-share.ts";
import { lastedInto, matchesFilter, toPublicEntry } from "./plan.ts";

const querySchema = z.object({
  sinceSeconds: z.coerce.number().nonnegative().default(86_400),
  sinceTime: z.iso.datetime({ offset: true }).optional(),
  namespace: z.string().min(1).optional(),
  application: z.string().min(1).optional(),
  board: z.string().min(1).optional(),
  site: z.string().min(1).optional(),
  limit: z.coerce.number().int().positive().default(1000),
});

const nodes = { group: "", resource: "nodes" };
const events = { group: "", resource: "events" };
const secrets = { group: "", resource: "secrets" };

export async function answerHistory(history: FleetHistory, request: FilteredRequest): Promise<HistoryPage> {
  const { sinceSeconds, sinceTime, limit, ...filter } = parseQuery(request.query);
  if (filter.namespace !== undefined) await request.requireList(events, filter.namespace);
  if ((filter.board ?? filter.site) !== undefined) await request.requireList(nodes, "");
  const { store } = history;
  const isOfSite = await createSiteCheck(store, filter.site);
  const now = await history.now();
  const spanMs = sinceTime === undefined ? sinceSeconds * 1000 : now.dateMs - Date.parse(sinceTime);
  const mayRead = createEntryCheck(history, request);
  const mayReadNamespace = async (namespace: string) => request.mayList(events, namespace);
  const mayReadBoards = await request.mayList(nodes, "");
  const found: StoredEntry[] = [];
  let damaged = 0;
  let isPastSpan = false;
  for (const key of (await listEntryKeys(store)).reverse()) {
    if (isPastSpan && !isOpenKey(key)) continue;
    const namespace = namespaceOfKey(key);
    if (namespace !== "" && namespace !== (filter.namespace ?? namespace)) continue;
    if (namespace !== "" && !(await mayReadNamespace(namespace))) continue;
    const stored = await store.reader.get(key);
    if (stored === undefined) continue;
    const entry = parseStoredEntry(stored.value);
    const isWhole = namespace !== "" || mayReadBoards;
    if (entry === undefined) {
      if (isWhole) damaged += 1;
      continue;
    }
    // An entry is written after its end, so all that were written earlier have ended earlier, too.
    isPastSpan ||= entry.writtenMs < now.ms - spanMs;
    if (!lastedInto(entry, spanMs, now)) continue;
    const part = isWhole ? entry : await findOwnShare(entry, store, mayReadNamespace);
    if (part === undefined || !matchesFilter(part, filter) || !isOfSite(part) || !(await mayRead(part))) continue;
    const showsAll = part.fullDetail !== undefined && (await mayRead({ ...part, needs: secrets }));
    found.push(showsAll ? { ...part, detail: part.fullDetail } : part);
  }
  const shown = groupEntries(found.reverse().sort((one, other) => one.startMs - other.startMs));
  return {
    entries: shown.slice(-limit).map((entry) => toPublicEntry(entry, now)),
    now: formatTime(now.dateMs),
    omitted: Math.max(0, shown.length - limit),
    damaged,
    ...historyPageFields,
  };
}

function parseQuery(query: FilteredRequest["query"]): z.infer<typeof querySchema> {
  const { data, error } = querySchema.safeParse(query);
  if (data !== undefined) return data;
  throw ApiError.badRequest(error.issues.map(({ path, message }) => `${path.join(".")}: ${message}`).join("; "));
}

/** The entries of a deleted namespace are for readers of all namespaces: a name is not a right. */
function createEntryCheck({ store }: FleetHistory, { mayList }: FilteredRequest) {
  const uids = new Map<string, string | undefined>();
  return async ({ namespace, namespaceUid, needs }: StoredEntry): Promise<boolean> => {
    if (namespace === undefined) return needs === undefined || mayList(needs, "");
    if (!uids.has(namespace)) uids.set(namespace, await findNamespaceUid(store, namespace));
    const scope = namespaceUid !== undefined && namespaceUid === uids.get(namespace) ? namespace : "";
    return (await mayList(events, scope)) && (needs === undefined || mayList(needs, scope));
  };
}

/** A site has its own entries, and those of the boards that are in it now. */
async function createSiteCheck({ reader }: PluginStore, site: string | undefined) {
  if (site === undefined) return () => true;
  const { items } = await reader.range({ prefix: collectionPrefix(nodeResource, undefined) });
  const sites = mapBoardsToSites(
    items.map(({ value, modRevision }) => decodeObject(value, modRevision)).filter(isNode),
  );
  return ({ kind, name, boards = [] }: StoredEntry) =>
    (kind === "Site" && name === site) || boards.some((board) => sites.get(board)?.name === site);
}
