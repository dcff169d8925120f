/** The merged logs that a voter sends to a page. */
import { expect, it } from "vitest";
import { splitLines } from "#lib/line-splitter.ts";
import { logRunsPath } from "#protocol/log-runs.ts";
import { mergedLogMessageSchema } from "#protocol/merged-logs/merged-log-messages.ts";
import { KioskFleet } from "#test/support/cli/kiosk-fleet.ts";
import { eventually } from "#test/support/lib/eventually.ts";

const path = logRunsPath("default");

function read(fleet: KioskFleet, more: Readonly<Record<string, string>>) {
  const seen: string[] = [];
  const stop = new AbortController();
  const chunks = fleet.transport.stream(
    path,
    { workloads: "daemonsets/screen", tailLines: "100", ...more },
    stop.signal,
  );
  const gather = async () => {
    for await (const lines of splitLines(chunks, 2 ** 30))
      for (const message of lines.map((json) => mergedLogMessageSchema.parse(JSON.parse(json)))) {
        if (message.type === "trouble") seen.push(`${message.board}! ${message.message ?? "back"}`);
        else seen.push(...message.lines.map(({ board, text }) => `${board} ${text}`));
      }
    return seen;
  };
  return { seen, ended: gather(), stop: () => stop.abort() };
}

it("selects by workload, board and text", async () => {
  await using fleet = await KioskFleet.open(3);
  expect(await read(fleet, { board: "b2" }).ended).toEqual(["b2 begun on b2"]);
  expect(await read(fleet, { search: "ON B3" }).ended).toEqual(["b3 begun on b3"]);
  expect(await read(fleet, { workloads: "deployments/screen" }).ended).toEqual([]);
});

it("needs the right to read the logs of all pods of the namespace", async () => {
  await using fleet = await KioskFleet.open(2);
  const rbac = "/apis/rbac.authorization.k8s.io/v1/namespaces/default";
  const rules = [{ apiGroups: [""], resources: ["pods/log"], verbs: ["get"], resourceNames: ["kiosk-b1"] }];
  const metadata = { name: "one" };
  await fleet.https.fleet.send("POST", `${rbac}/roles`, { metadata, rules });
  const roleRef = { apiGroup: "rbac.authorization.k8s.io", kind: "Role", name: "one" };
  await fleet.https.fleet.send("POST", `${rbac}/rolebindings`, {
    metadata,
    roleRef,
    subjects: [{ kind: "User", name: "ada" }],
  });
  const ask = async (query: string) =>
    (await fleet.https.ask(`${path}?${query}`, { headers: { "impersonate-user": "ada" } })).status;
  await eventually("the role holds", async () => (await ask("pod=kiosk-b1")) === 200);
  expect(await ask("workloads=daemonsets/screen&tailLines=1")).toBe(403);
  expect(await ask("workloads=daemonsets/screen&tailLines=1&pod=kiosk-b1")).toBe(400);
});

it("leaves out most of a flood and says so, tells of a lost board, and frees its streams", {
  timeout: 30_000,
}, async () => {
  await using fleet = await KioskFleet.open(3);
  const { boards } = fleet;
  boards.unplug("b3");
  const { seen, stop, ended } = read(fleet, { follow: "true" });
  await eventually("two are followed", () => boards.followed.size === 2);
  for (let index = 0; index < 100_000; index += 1) boards.print("kiosk-b1", `flood ${index}`);
  boards.print("kiosk-b2", "quiet");
  boards.plugIn("b3");
  const expected = [
    "b3! board b3 is not connected to the fleet",
    "b2 quiet",
    "b1 flood 99999",
    "b3 begun on b3",
    "b3! back",
  ];
  await eventually("all is there", () => expected.every((line) => seen.includes(line)));
  await eventually("the gap is told", () => seen.some((line) => line.startsWith("b1 [Bramble has left out")));
  expect(seen.length).toBeLessThan(10_000);
  stop();
  await ended;
  await eventually("no stream is open", () => boards.openCount === 0);
});

it("keeps some pages for other namespaces, and frees a page that is closed", async () => {
  await using fleet = await KioskFleet.open(1);
  const pages = Array.from({ length: 12 }, () => read(fleet, { follow: "true" }));
  await eventually("all are open", () => pages.every(({ seen }) => seen.length > 0));
  const ask = async (namespace: string) =>
    (await fleet.https.ask(`${logRunsPath(namespace)}?workloads=daemonsets/screen&tailLines=1`)).status;
  expect([await ask("default"), await ask("kube-system")]).toEqual([429, 200]);
  for (const { stop } of pages) stop();
  await Promise.all(pages.map(({ ended }) => ended));
  await eventually("a page is free", async () => (await ask("default")) === 200);
});
