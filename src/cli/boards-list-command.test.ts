import { expect, it } from "vitest";
import type { ApiTransport } from "#api/exchange.ts";
import { boardListPath, type ListedBoard } from "#protocol/telemetry/board-list.ts";
import { administrator, TestApi } from "#test/support/apiserver/test-api.ts";
import { brambleCommand, connectionTo } from "#test/support/cli/bramble-command.ts";
import { sampleMetrics, sampleStatus } from "#test/support/dashboard/sample-messages.ts";

const nowMs = Date.UTC(2026, 0, 21);
const boards: ListedBoard[] = [
  {
    node: "till-10",
    status: sampleStatus({ state: "offline", ready: false, labels: { shop: "10" } }),
    metrics: sampleMetrics({ disk: { usedBytes: 95, totalBytes: 100 } }),
    versions: [{ name: "kiosk:2", isBehind: true, isFailing: true }],
    seenMs: nowMs - 5 * 3_600_000,
  },
  {
    node: "till-9",
    status: sampleStatus({ site: "leeds", labels: { shop: "1" } }),
    metrics: sampleMetrics({
      temperatureCelsius: 82,
      connection: { kind: "wifi", interface: "wlan0", network: "Barn\u001b[2J", signalDbm: -80 },
    }),
    versions: [{ name: "kiosk:1", isBehind: false, pinnedSince: "2026-01-01T00:00:00Z" }],
    seenMs: nowMs - 3_000,
  },
];

const nodeTable = {
  columnDefinitions: [{ name: "Name" }],
  rows: [{ cells: ["till-9"], object: { metadata: { name: "till-9" } } }],
};

const list = (options: string, status = 200) => run(`boards list ${options}`.trim(), status);

async function run(line: string, status = 200) {
  const test = await TestApi.open();
  for (const { node } of boards) await test.send("POST", "/api/v1/nodes", { metadata: { name: node } });
  const real = test.api.asTransport(administrator);
  const api: ApiTransport = {
    watch: (...given) => real.watch(...given),
    async request(request) {
      if (request.accept?.includes("as=Table")) return { status: 200, body: nodeTable };
      return request.path === boardListPath ? { status, body: { boards } } : real.request(request);
    },
  };
  return brambleCommand(line, {
    actions: { connect: async () => connectionTo(api) },
    nowMs,
  });
}

it("shows each board's site, measurements, labels and versions", async () => {
  expect((await list("")).out.split("\n")).toEqual([
    "NAME      STATUS             SITE    SEEN   TEMP   DISK   LABELS    VERSIONS",
    "till-9    Ready,WeakSignal   leeds   3s     82°C   38%    shop=1    kiosk:1 (pinned for 20d)",
    "till-10   NotReady,Offline   -       5h     51°C   95%    shop=10   last known: kiosk:2 (failing, behind)",
    "",
  ]);
});

it.each([
  ["--behind --offline --full", "till-10"],
  ["--pinned --hot", "till-9"],
  ["--search shop=1", "till-9"],
  ["--search KIOSK:2", "till-10"],
  ["--search weak", "till-9"],
  ["--search site=leeds", "till-9"],
  ["--search offline", "till-10"],
  ["--search Hot", "till-9"],
  ["--search pinned", "till-9"],
  ["--boards shop=10", "till-10"],
  ["--troubled -l shop=1", "till-9"],
])("%s finds %s", async (options, name) => {
  expect((await list(`${options} -o name`)).out).toBe(`node/${name}\n`);
});

it("gives programs the table's facts as values, beside the Nodes", async () => {
  const { kind, items, boards: facts } = JSON.parse((await list("-o json")).out);
  expect([kind, items[0].kind]).toEqual(["List", "Node"]);
  expect(facts).toMatchObject([
    { name: "till-9", temperatureCelsius: 82, signalDbm: -80, versions: ["kiosk:1"], isBehind: false },
    { name: "till-10", lastSeen: "2026-01-20T19:00:00Z", diskPercent: 95, isBehind: true, isOffline: true },
  ]);
  expect((await list("-o csv")).out).toContain(",wifi,Barn\\u001b[2J,-80,");
});

it("says that nothing matches, and prints the Nodes themselves as JSON", async () => {
  expect(await list("--hot --offline")).toMatchObject({ out: "", err: "No board matches.\n" });
  expect((await list("--board till-8")).err).toContain("there is no board till-8");
  const { items } = JSON.parse((await list("--hot -o json")).out);
  expect(items).toMatchObject([{ kind: "Node", metadata: { name: "till-9" } }]);
});

it("lists the Nodes if the voter refuses the list, but ignores no filter", async () => {
  const status = 403;
  const { out, err } = await list("", status);
  expect(err).toContain("Note: versions and measurements need the role view");
  expect(out).toBe("NAME\ntill-9\n");
  expect((await list("--hot", status)).err).toContain("leave out the filters");
});

it("adds disk, temperature and link to `get boards -o wide`, and leaves kubectl's table alone", async () => {
  expect((await run("get boards -o wide")).out).toBe(
    "NAME     DISK   TEMP   LINK\ntill-9   38%    82°C   Wi-Fi Barn [2J (-80 dBm, weak)\n",
  );
  for (const plain of [run("get boards -o wide", 403), run("get nodes -o wide"), run("get boards")])
    expect(await plain).toMatchObject({ out: "NAME\ntill-9\n", err: "" });
});

it("describes a board with its link", async () => {
  expect((await run("describe board till-9")).out).toContain("\nLink: Wi-Fi Barn [2J (-80 dBm, weak)\n");
});
