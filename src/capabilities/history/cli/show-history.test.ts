import { expect, it, onTestFinished, vi } from "vitest";
import { nodeResource } from "#api/kinds/node.ts";
import { brambleCommand, connectionTo } from "#test/support/cli/bramble-command.ts";
import { HistoryFleet } from "#test/support/history/history-fleet.ts";

async function openCommand() {
  vi.stubEnv("TZ", "Europe/Berlin");
  onTestFinished(() => void vi.unstubAllEnvs());
  const fleet = await HistoryFleet.open();
  const { history, client } = fleet.run;
  for (const [name, site] of Object.entries({ hall: "town", barn: "farm", loft: "new" })) {
    const metadata = { name, labels: { "bramble.io/site": site } };
    await client.create(nodeResource, nodeResource.schema.parse({ apiVersion: "v1", kind: "Node", metadata }));
  }
  const monthAgo = { type: "absence", title: "away", agoMs: 30 * 86_400_000 } as const;
  history.record({ ...monthAgo, id: "barn", boards: ["barn"] });
  history.record({ ...monthAgo, id: "hall", boards: ["hall"] });
  history.record({ ...monthAgo, id: "closed", kind: "Site", name: "10.1.0.0/24", boards: ["pier"] });
  const absence = { type: "absence", title: "shed is offline", boards: ["shed"], lastedMs: 63_000 } as const;
  history.record({ ...absence, id: "old", agoMs: 2 * 86_400_000 });
  history.record({ ...absence, id: "away", agoMs: 600_000, count: 3, detail: "shop/wiki is Down." });
  const wiki = { namespace: "shop", application: "wiki" };
  history.record({ ...wiki, id: "gone", type: "change", title: "wiki\u001b[2J\nwas deleted", user: "anna" });
  await fleet.pass(4);
  return (words: string) => brambleCommand(words, { actions: { connect: async () => connectionTo(client.transport) } });
}

it("shows the last day in local time, and users' text as text", async () => {
  const bramble = await openCommand();
  expect((await bramble("history")).out.split("\n")).toEqual([
    "TIME                  LASTED                  WHAT",
    "2027-05-01 21:50:01   3 times in 63 seconds   shed is offline",
    "                                                shop/wiki is Down.",
    "2027-05-01 22:00:01                           wiki [2J was deleted",
    "",
  ]);
});

it.each([
  ["--since 7d", ["old", "away", "gone"]],
  ["--since 2027-04-29", ["old", "away", "gone"]],
  ["--since 2027-05-01T21:55", ["gone"]],
  ["--since 2027-05-01T19:45:00Z", ["away", "gone"]],
  ["board/shed", ["away"]],
  ["site/farm --since 90d", ["barn"]],
  ["site/10.1.0.0/24 --since 90d", ["closed"]],
  ["site/new", []],
  ["wiki", ["gone"]],
  ["app/wiki -n shop", ["gone"]],
  ["deployment/wiki -n shop", ["gone"]],
  ["-n default", []],
])("selects with %s", async (words, ids) => {
  const { out } = await (await openCommand())(`history ${words} -o json`);
  expect(JSON.parse(out).map(({ id }: { id: string }) => id)).toEqual(ids);
});

it.each([
  ["--since yesterday", "is no time"],
  ["--since 2027-02-30", "is no time"],
  ["shed", "for a board, write board/shed"],
  ["board/attic", "there is no board attic"],
  ["site/moon", "there is no site moon"],
  ["pod/web", "name an application, or write board/NAME"],
])("refuses %s", async (words, message) => {
  const { code, err } = await (await openCommand())(`history ${words}`);
  expect(err).toContain(message);
  expect(code).toBe(words.startsWith("--since") ? 2 : 1);
});
