import { describe, expect, it } from "vitest";
import { parseRoute } from "#dashboard/routes.ts";
import type { Attention } from "#protocol/telemetry/news.ts";
import { findProblemPage } from "#telemetry/attention/problem-page.ts";
import { makeNode } from "#test/support/client/objects.ts";
import type { Alert } from "../../contract/alert-receiver.ts";
import { findDashboardUrl } from "./dashboard-links.ts";
import { chooseTimeZone } from "./local-times.ts";
import type { Batch } from "./plan.ts";
import { composeMessage } from "./wording.ts";

const setting = {
  fleet: "home",
  dashboardUrl: "/",
  zoneName: "America/New_York",
  nowMs: Date.parse("2026-12-31T02:00:00Z"),
};
const usual = { id: "1", severity: "warning", startsAt: "2026-12-30T19:02:00Z" } as const;
const offline = (node: string): Alert => ({
  ...usual,
  problem: `node.${node}.offline`,
  title: `${node} is offline`,
  advice: "Check its power.",
  node,
  page: `#/boards/${node}`,
});
const crash: Alert = {
  ...usual,
  problem: "application.shop.deployments.web",
  title: "shop/web-1 keeps crashing",
  impact: "shop/web is Down: it keeps crashing",
  advice: "See why.",
  subject: "shop/web",
  boards: "b1",
  log: "starting\nno printer",
};
const unready = "shop/web is Down: it is not ready";

function compose(status: Batch["status"], alerts: readonly Alert[], bytesMax = 4_000): readonly string[] {
  const { title, body, link } = composeMessage({ status, alerts }, setting, bytesMax, (message) => message.body);
  return [title, ...body.split("\n"), link];
}

describe("a message", () => {
  it.each<[Alert, readonly string[]]>([
    [
      { ...offline("shed"), impact: "shop/web is Down: shed is offline; shop/db is Down: shed and b2 are offline" },
      ["shop/web is Down; shop/db is Down: shed and b2 are offline.", "Since 14:02 New York time.", "Check its power."],
    ],
    [{ ...crash, title: unready, impact: unready, log: undefined }, ["On b1 since 14:02 New York time.", "See why."]],
    [
      { ...crash, startsAt: "2026-07-01T12:00:00Z", log: "no printer" },
      ["shop/web is Down.", "On b1 since 1 Jul 08:00 New York time.", "See why.", "Its last log line: no printer"],
    ],
  ])("does not repeat its title (%#)", (alert, body) => {
    expect(compose("firing", [alert]).slice(0, -1)).toEqual([alert.title, ...body]);
  });

  it("gives the length of a problem that has ended", () => {
    expect(compose("resolved", [{ ...offline("shed"), endsAt: "2026-12-30T19:04:15Z" }])).toEqual([
      "Resolved: shed is back",
      "It was away for 2 minutes, from 14:02 to 14:04 New York time.",
      "/#/boards/shed",
    ]);
  });

  it("keeps the advice of a group, once for all alerts that share it", () => {
    expect(compose("firing", [offline("a"), crash, offline("b")])).toEqual([
      "2 boards are offline (and 1 more problem)",
      "• a is offline. Since 14:02.",
      "• b is offline. Since 14:02.",
      "Check its power.",
      "• shop/web-1 keeps crashing. On b1 since 14:02. shop/web is Down.",
      "Its last log line: no printer",
      "See why.",
      "Times are New York time.",
      "/#/attention",
    ]);
  });

  it("begins with the board or site that is away, even if its consequences are more severe", () => {
    const down: Alert = { ...crash, severity: "critical" };
    const site: Alert = { ...usual, problem: "site.farm.away", title: "farm is away" };
    expect(compose("firing", [down, crash, offline("b3")]).slice(0, 2)).toEqual([
      "b3 is offline (and 2 more problems)",
      "• b3 is offline. Since 14:02.",
    ]);
    expect(compose("resolved", [down, site])[0]).toBe("Resolved: farm is back (and 1 more problem)");
  });

  it("loses a group's least urgent alerts and a log's oldest lines when it is too long", () => {
    expect(compose("firing", [crash, { ...offline("a"), severity: "critical" }], 100).slice(1, -1)).toEqual([
      "• a is offline. Since 14:02.",
      "Check its power.",
      "And 1 more. Times are New York time.",
    ]);
    expect(compose("firing", [crash], 90).at(-2)).toBe("Its last log line: no printer");
  });
});

it.each([
  [undefined, [], "UTC"],
  [undefined, ["Etc/UTC", "Etc/UTC", "Europe/Berlin"], "Europe/Berlin"],
  [undefined, ["Asia/Tokyo", "Europe/Berlin", "Europe/Berlin"], "Europe/Berlin"],
  [undefined, ["<b>", "<b>", "Asia/Tokyo"], "Asia/Tokyo"],
  ["UTC", ["Asia/Tokyo"], "UTC"],
])("the time zone of a receiver with %s and boards in %j is %s", (wanted, zones, chosen) => {
  const nodes = zones.map((zone) => makeNode("a", { metadata: { annotations: { "bramble.io/time-zone": zone } } }));
  expect(chooseTimeZone(wanted, nodes)).toBe(chosen);
});

describe("a link", () => {
  it.each<[Partial<Attention>, object]>([
    [{ node: "shed" }, { view: "board", node: "shed" }],
    [
      { kind: "Pod", namespace: "shop", name: "once", command: "bramble logs once" },
      { view: "pod", namespace: "shop", name: "once", tab: "log" },
    ],
    [
      { kind: "CronJob", namespace: "shop", name: "sum" },
      { view: "workload", namespace: "shop", resource: "cronjobs", name: "sum" },
    ],
    [{ kind: "Service", namespace: "shop", name: "web" }, { view: "services" }],
    [
      { kind: "AlertReceiver", name: "phone" },
      { view: "added", name: "alerts" },
    ],
    [{ kind: "TelemetryExport", name: "broker" }, { view: "attention" }],
  ])("for %j opens %j", (about, route) => {
    const page = findProblemPage({ severity: "warning", title: "", advice: "", since: "", ...about });
    expect(parseRoute(page, [{ name: "alerts" }])).toEqual(route);
  });

  it.each([
    ["", [], "b2.example.org"],
    ["b2", ["own.example.org"], "own.example.org"],
    ["b2", [], "10.0.0.1"],
    ["b1 b2", [], "10.0.0.9"],
  ])("leads to a voter that is online, if possible by its name (offline: %s)", (away, serverNames, host) => {
    const nodes = Object.entries({ b0: "plain.example.org", b1: "", b2: "b2.example.org,other" }).map(
      ([name, names], index) =>
        makeNode(name, {
          metadata: { annotations: { "bramble.io/server-names": names } },
          status: { addresses: [{ type: "InternalIP", address: `10.0.0.${index}` }] },
        }),
    );
    const url = findDashboardUrl(
      { address: "10.0.0.9", port: 7443, serverNames },
      {
        nodes,
        isVoter: (node) => node !== "b0",
        presence: (node) => ({ state: away.includes(node) ? "offline" : "online" }),
      },
    );
    expect(url).toBe(`https://${host}:7443/dashboard/`);
  });

  it("has the port that the voter's name carries", () => {
    const annotations = { "bramble.io/server-names": "home.example.org,home.example.org:443" };
    const url = findDashboardUrl(
      { address: "10.0.0.9", port: 7443, serverNames: [] },
      {
        nodes: [makeNode("b1", { metadata: { annotations } })],
        isVoter: () => true,
        presence: () => ({ state: "online" }),
      },
    );
    expect(url).toBe("https://home.example.org:443/dashboard/");
  });
});
