/** Drafts go through a voter's store, and are read from its API. */
import { expect, it, vi } from "vitest";
import { namespaceResource } from "#api/kinds/namespace.ts";
import { fillHistory } from "#test/support/history/fill-history.ts";
import { HistoryFleet, startMs } from "#test/support/history/history-fleet.ts";
import type { HistoryDraft } from "../../contract/draft.ts";
import type { HistoryFilter } from "../../contract/read-history.ts";
import { entryKey } from "./stored-entry.ts";

const dayMs = 86_400_000;
const all = { since: { seconds: 1e12 }, limit: 1e6 };
const anna = { user: "anna", groups: [] };

async function record(fleet: HistoryFleet, id: string, rest: Partial<HistoryDraft> = {}): Promise<void> {
  fleet.run.history.record({ id, type: "change", title: id, ...rest });
  await fleet.pass(4);
}

async function listTitles(fleet: HistoryFleet, ...asked: Parameters<HistoryFleet["read"]>): Promise<string[]> {
  return (await fleet.read(...asked)).entries.map(({ title }) => title);
}

async function post(fleet: HistoryFleet, path: string, body: object): Promise<void> {
  const { status } = await fleet.run.client.transport.request({ method: "POST", path, body });
  expect(status).toBe(201);
}

/** Creates the namespace, and lets anna list its events. */
async function giveNamespace(fleet: HistoryFleet, name: string): Promise<void> {
  const rbac = `/apis/rbac.authorization.k8s.io/v1/namespaces/${name}`;
  await post(fleet, "/api/v1/namespaces", { metadata: { name } });
  const metadata = { name: `reader-${fleet.store.transactions}` };
  await post(fleet, `${rbac}/roles`, {
    metadata,
    rules: [{ apiGroups: [""], resources: ["events"], verbs: ["list"] }],
  });
  const subjects = [{ kind: "User", name: "anna" }];
  await post(fleet, `${rbac}/rolebindings`, { metadata, roleRef: { kind: "Role", ...metadata }, subjects });
}

it("writes a group at once, and nothing for a known id", async () => {
  const fleet = await HistoryFleet.open();
  const writes = fleet.store.transactions;
  fleet.run.history.record({ id: "boot", type: "boot", title: "boot", agoMs: 60_000 });
  fleet.run.history.record({ id: "ancient", type: "boot", title: "ancient", agoMs: 91 * dayMs });
  await record(fleet, "late", { agoMs: 3_600_000, lastedMs: 5_000 });
  await record(fleet, "boot", { title: "again" });
  expect(fleet.store.transactions).toBe(writes + 1);
  expect(await listTitles(fleet, all)).toEqual(["late", "boot"]);
  expect(await listTitles(fleet, { since: { time: new Date(startMs - 120_000).toISOString() } })).toEqual(["boot"]);
  expect(await fleet.read({ limit: 1 })).toMatchObject({ entries: [{ title: "boot" }], omitted: 1 });
});

it("keeps drafts, with their times, while there is no leader", async () => {
  const fleet = await HistoryFleet.open();
  fleet.store.leader = "none";
  await record(fleet, "upgrade");
  await fleet.pass(40);
  fleet.store.leader = "there";
  await fleet.pass(4);
  expect(await fleet.read()).toMatchObject({ entries: [{ startsAt: "2027-05-01T20:00:01Z" }] });
});

it("drops a leader's drafts when its term has ended", async () => {
  const fleet = await HistoryFleet.open();
  fleet.run.history.forThisTerm().record({ id: "stale", type: "problem", title: "stale", isOpen: true });
  vi.spyOn(fleet.store, "leadership", "get").mockReturnValue({ role: "follower", term: 2, leader: undefined });
  await record(fleet, "change");
  expect(await listTitles(fleet)).toEqual(["change"]);
});

it.each([
  ["1970", 0],
  ["2099", Date.UTC(2099, 0)],
])("keeps order, durations and entries while the date is %s", async (_, wrongMs) => {
  const fleet = await HistoryFleet.open();
  await record(fleet, "first", { isOpen: true });
  fleet.clock.set(wrongMs);
  await record(fleet, "second");
  await fleet.cutPower(wrongMs + 60_000);
  fleet.run.history.end({ id: "first" });
  await record(fleet, "third");
  fleet.clock.set(startMs + 600_000);
  await record(fleet, "fourth");
  const { entries } = await fleet.read();
  expect(entries.map(({ title }) => title)).toEqual(["first", "second", "third", "fourth"]);
  expect(entries[0]?.durationSeconds).toBeLessThan(120);
  expect(entries.map(({ startsAt }) => startsAt.slice(0, 10))).toEqual(Array(4).fill("2027-05-01"));
});

it("removes entries after 90 days, but not for a jump of the date, and never an open one", async () => {
  const fleet = await HistoryFleet.open();
  await record(fleet, "lasting", { isOpen: true });
  await record(fleet, "old");
  await fleet.pass(700);
  fleet.clock.set(startMs + 200 * dayMs);
  await record(fleet, "jumped");
  expect(await listTitles(fleet)).toEqual(["lasting", "old", "jumped"]);
  fleet.clock.set(startMs);
  fleet.clock.time.block(91 * dayMs);
  await record(fleet, "new");
  expect(await listTitles(fleet, all)).toEqual(["lasting", "jumped", "new"]);
});

it("makes room at the cost of the noisy namespace", async () => {
  const fleet = await HistoryFleet.open();
  await record(fleet, "quiet", { namespace: "default" });
  const count = await fillHistory(fleet.store, fleet.clock, 10);
  await record(fleet, "more", { namespace: "default" });
  expect(await listTitles(fleet, { ...all, namespace: "default" })).toEqual(["quiet", "more"]);
  const titles = await listTitles(fleet, all);
  expect(titles).toHaveLength(count);
  // Both come from the first write, which had 100 entries.
  expect(titles.filter((title) => /^noisy\/web-\d\d?-/.test(title))).toHaveLength(98);
});

it("keeps no login that an address in a message has", async () => {
  const fleet = await HistoryFleet.open();
  const detail = `${"x".repeat(560)} cannot reach rest:https://anna:${"horse".repeat(9)}@nas/a@b`;
  await record(fleet, "a", { title: "cannot fetch https://token@git.example/x or mqtt://anna:p@ss@broker", detail });
  await record(fleet, "b", {
    title: "image anna:horse@registry.example/web:1 -> web:2@sha256:0123, by anna@example.org",
  });
  const { entries } = await fleet.read();
  expect(entries.map(({ title }) => title)).toEqual([
    "cannot fetch https://…@git.example/x or mqtt://…@broker",
    "image …@registry.example/web:1 -> web:2@sha256:0123, by anna@example.org",
  ]);
  expect(entries[0]?.detail).toMatch(/ rest:https:\/\/…@nas\/a@b$/);
});

it("counts a damaged entry, and goes on", async () => {
  const fleet = await HistoryFleet.open();
  const mutations = [entryKey({ id: "x", isOpen: true }), "/bramble/history/clock"].map(
    (key) => ({ type: "put", key, value: '{"id":' }) as const,
  );
  await fleet.store.transact({ compares: [], mutations });
  await fleet.cutPower(startMs);
  await record(fleet, "sound");
  expect(await fleet.read()).toMatchObject({ entries: [{ title: "sound" }], damaged: 1 });
});

it("tells a namespace's reader of an absence that took its pods, and of nobody else's", async () => {
  const fleet = await HistoryFleet.open();
  await giveNamespace(fleet, "shop");
  await fleet.pass(120);
  const affected = ["default/diary/diary", "shop/wiki/web", "shop/wiki/db"];
  const absence = { type: "absence", boards: ["shed"], detail: "default/diary is Down.", lastedMs: 63_000 } as const;
  await record(fleet, "of an earlier shop", { ...absence, affected, agoMs: 3_600_000 });
  await record(fleet, "of others", { ...absence, affected: affected.slice(0, 1), agoMs: 70_000 });
  await record(fleet, "away", { ...absence, affected, agoMs: 70_000 });
  const { entries } = await fleet.read({ namespace: "shop", application: "wiki" }, anna);
  expect(entries).toMatchObject([{ title: "A board with pods of shop/wiki is offline", durationSeconds: 63 }]);
  expect(JSON.stringify(entries)).not.toContain("diary");
  expect((await fleet.read({}, anna)).entries).toEqual(entries);
  expect(await listTitles(fleet, { application: "diary" }, anna)).toEqual([]);
});

it("shows and publishes only what a namespace's reader may see, and nothing of an earlier owner", async () => {
  const fleet = await HistoryFleet.open();
  await giveNamespace(fleet, "shop");
  await record(fleet, "board");
  await record(fleet, "other", { namespace: "default" });
  await record(fleet, "secret", { namespace: "shop", needs: { group: "", resource: "secrets" } });
  await record(fleet, "own", { namespace: "shop", isOpen: true });
  expect(await listTitles(fleet, {}, anna)).toEqual(["own"]);
  for (const filter of [{ namespace: "default" }, { board: "shed" }] satisfies HistoryFilter[])
    await expect(fleet.read(filter, anna)).rejects.toMatchObject({ code: 403 });

  const key = `/registry/core/${namespaceResource.plural}/shop`;
  await fleet.store.transact({ compares: [], mutations: [{ type: "delete", key }] });
  await giveNamespace(fleet, "shop");
  fleet.run.history.end({ id: "own", namespace: "shop" });
  await record(fleet, "new", { namespace: "shop" });
  expect(await listTitles(fleet, {}, anna)).toEqual(["new"]);
  expect(await listTitles(fleet, { namespace: "shop" })).toEqual(["secret", "own", "new"]);
  expect(fleet.published).toEqual([
    "history board",
    "namespaces/default/history other",
    "namespaces/shop/history own",
    "namespaces/shop/history new",
  ]);
});

it("counts the entries beyond a source's rate once each, and keeps those of other sources", async () => {
  const fleet = await HistoryFleet.open();
  const { history } = fleet.run;
  const restore = (index: number) => ({ id: `r${index}`, type: "restore", title: "r", namespace: "default" }) as const;
  await record(fleet, "lasting", { type: "restore", namespace: "default", isOpen: true });
  for (let index = 1; index < 3000; index += 1) history.record(restore(index));
  await fleet.pass(4);
  for (const index of [1, 2999, 3000]) history.record(restore(index));
  await record(fleet, "lasting", { type: "restore", namespace: "default" });
  await record(fleet, "of a board", { type: "restore", boards: ["shed"] });
  await record(fleet, "a change", { namespace: "default", user: "anna" });
  await fleet.pass(300);
  await record(fleet, "later", { type: "restore", namespace: "default" });
  const { entries } = await fleet.read(all);
  expect(entries.filter(({ title }) => title === "r")).toHaveLength(119);
  expect(entries.filter(({ isOpen }) => isOpen)).toEqual([]);
  expect(entries.flatMap(({ title }) => (title === "r" ? [] : title))).toEqual([
    "lasting",
    "2881 further entries of the type restore about default came too fast, and were left out",
    "of a board",
    "a change",
    "later",
  ]);
});

it.each<[string, string | undefined, (index: number) => Partial<HistoryDraft>]>([
  ["restores", "default", () => ({ type: "restore" })],
  ["changes by ever new accounts", "default", (index) => ({ user: `default/helper-${index}` })],
  ["sent alerts", undefined, () => ({ type: "alert" })],
])("lets weeks of %s push out only their own", async (_, namespace, describe) => {
  const fleet = await HistoryFleet.open();
  const kept = Array.from({ length: 18 }, (_, index) => `kept ${index}`);
  for (const id of kept) await record(fleet, id, { namespace, user: "admin" });
  await record(fleet, "problem", { namespace, type: "problem" });
  for (let index = 0; index < 4300; index += 1) {
    fleet.run.history.record({ id: `${index}`, type: "change", title: "flood", namespace, ...describe(index) });
    if (index % 100 < 99) continue;
    await fleet.pass(4);
    fleet.clock.time.block(dayMs / 2);
  }
  const titles = await listTitles(fleet, all);
  expect(titles).toHaveLength(4000);
  expect(titles.filter((title) => title !== "flood")).toEqual([...kept, "problem"]);
});
