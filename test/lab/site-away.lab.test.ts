/** A home with the only voter, and a barn of three boards whose uplink fails in several ways. */

import { dirname } from "node:path";
import { setTimeout as wait } from "node:timers/promises";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { openView } from "#test/dashboard/open-view.ts";
import { type HomeServers, openHomeServers } from "./home-servers.ts";
import { type Lab, upLab } from "./lab.ts";
import { brambleProgram } from "./lab-board.ts";
import { openBrowser } from "./lab-browser.ts";
import { ownBuild } from "./lab-builds.ts";
import { removeLab } from "./remove-lab.ts";

const name = "test-away";
const barn = ["b2", "b3", "b4"];
/** The usual cut outlasts the toleration of pods and a restart of the leader. */
const cutMs = Number(process.env["BRAMBLE_CUT_SECONDS"] || 130) * 1_000;
const stepMsMax = 600_000;
const patiently = { timeout: 150_000, interval: 5_000 };
/** The pods that can run only in the barn, each for another reason. */
const kept = /pump|meter|db-0|sensor|loose/;

let lab: Lab;
let home: HomeServers;

const bramble = (words: string) =>
  lab.on("b1")(["bash", "-ec", `PATH=$PATH:${dirname(brambleProgram)}; bramble ${words} 2>&1`]);
const readVerdict = async (application: string) =>
  new RegExp(`/${application} +\\S+ +(.*)`).exec(await bramble("status").catch(() => ""))?.[1]?.trim();
/** Leaves out the receiver's test message, and the alert that the home's resolver is silent: a lab has none that answers. */
const listAlerts = () =>
  home.alerts
    .slice(1)
    .filter(({ problem }) => problem !== "node.b1.resolvers-resolversilent")
    .map(({ status, problem }) => `${status} ${problem}`);

/** Lists the barn's containers of the kept pods, with their IDs. A restart gives a container a new ID. */
async function listContainers(): Promise<string[]> {
  const lists = await Promise.all(barn.map((board) => lab.docker(board, "ps", "--format", "{{.Names}} {{.ID}}")));
  return lists.flatMap((list) => list.split("\n").filter((line) => kept.test(line))).sort();
}

function makeTemplate(app: string, spec: object, container: object = {}) {
  const containers = [{ name: "main", image: "bramble/hello:1", command: ["sleep", "86400"], ...container }];
  return { metadata: { labels: { app } }, spec: { terminationGracePeriodSeconds: 0, containers, ...spec } };
}

function makeWorkload(kind: string, app: string, spec: object, container: object = {}, more: object = {}) {
  const template = makeTemplate(app, spec, container);
  const selector = { matchLabels: { app } };
  return { apiVersion: "apps/v1", kind, metadata: { name: app }, spec: { selector, template, ...more } };
}

const inBarn = { nodeSelector: { "bramble.io/site": "barn" } };
const onBoard = (board: string) => ({ nodeSelector: { "kubernetes.io/hostname": board } });
const preference = { matchExpressions: [{ key: "bramble.io/site", operator: "In", values: ["barn"] }] };
const prefersBarn = {
  nodeAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, preference }] },
};
const copiedClaim = {
  metadata: { name: "data", annotations: { "bramble.io/copy-interval": "10s", "bramble.io/copy-boards": "b1" } },
  spec: {
    storageClassName: "local-copied",
    accessModes: ["ReadWriteOnce"],
    resources: { requests: { storage: "8Mi" } },
  },
};
const objects = [
  // Runs on the board that returns last, although a neighbour could take it.
  makeWorkload("Deployment", "pump", {
    ...inBarn,
    affinity: {
      nodeAffinity: {
        preferredDuringSchedulingIgnoredDuringExecution: [
          {
            weight: 100,
            preference: { matchExpressions: [{ key: "kubernetes.io/hostname", operator: "In", values: ["b4"] }] },
          },
        ],
      },
    },
  }),
  makeWorkload("Deployment", "meter", onBoard("b3")),
  makeWorkload("Deployment", "rolled", inBarn),
  makeWorkload("Deployment", "roamer", { affinity: prefersBarn }),
  makeWorkload("DaemonSet", "sensor", inBarn),
  makeWorkload(
    "StatefulSet",
    "db",
    onBoard("b2"),
    { volumeMounts: [{ name: "data", mountPath: "/data" }] },
    { volumeClaimTemplates: [copiedClaim] },
  ),
  { apiVersion: "v1", kind: "Pod", metadata: { name: "loose" }, spec: makeTemplate("loose", { nodeName: "b2" }).spec },
];

async function expectAllRunning(): Promise<void> {
  const countRunning = async () => (await bramble("status")).match(/ Running\b/g)?.length;
  await vi.waitFor(async () => expect(await countRunning()).toBe(objects.length - 1), patiently);
}

async function expectDashboardShowsBarnAway(): Promise<void> {
  await using browser = await openBrowser(lab);
  const { page } = await browser.page();
  await page.goto(/https:\S+#code=\w+/.exec(await bramble("dashboard"))?.[0] ?? "");
  await page.getByRole("button", { name: "Sign in" }).click();
  await page
    .locator("tr", { hasText: "pump" })
    .getByText(/Unknown since .*\d\d:\d\d/)
    .waitFor();
  await openView(page, "Sites");
  const card = page.getByRole("region", { name: "barn" });
  await card.getByText(/away since/).waitFor();
  await card.locator("tr", { hasText: "pump" }).getByText("it stops: it has no standby").waitFor();
}

describe("a site of three boards", { tags: "long", timeout: cutMs + stepMsMax }, () => {
  let containers: string[];

  beforeAll(async () => {
    await removeLab(name);
    lab = await upLab({ name, boards: 4, voters: 1, bramble: true, say: () => {} });
    home = await openHomeServers(lab);
    await lab.kubectl(["label", "node", ...barn, "bramble.io/site=barn"]);
    await lab.kubectl(["apply", "-f", "-"], JSON.stringify({ apiVersion: "v1", kind: "List", items: objects }));
    await expectAllRunning();
    await lab.kubectl(["wait", "pvc/data-db-0", "--for=condition=bramble.io/Copied", "--timeout=120s"]);
    await bramble(`alerts add webhook ${home.webUrl}/alerts`);
    containers = await listContainers();
    expect(containers.length).toBeGreaterThanOrEqual(7);
  }, stepMsMax);
  afterAll(async () => {
    await home?.close();
    await removeLab(name);
  });

  it("is cut off for minutes: no container restarts, and there is one alert", async () => {
    await lab.partition(["b1"], barn);
    const cutEnds = wait(cutMs);
    await expect.poll(listAlerts, patiently).toEqual(["firing site.barn.away"]);
    for (const application of ["pump", "sensor", "db"])
      expect(await readVerdict(application)).toMatch(/^Unknown since .*\d\d:\d\d: the site barn is away$/);
    expect(await bramble("sites")).toMatch(/^barn +away since .* b2 \(offline\), b3 \(offline\), b4 \(offline\)$/m);
    await expectDashboardShowsBarnAway();

    // A pod that may run at home moves there.
    await expect.poll(() => readVerdict("roamer"), patiently).toBe("Running");
    // Neither a rollout nor a new leader changes anything for the others.
    await lab.kubectl(["rollout", "restart", "deployment/rolled"]);
    await lab.install("b1", ownBuild);
    await cutEnds;
    expect((await bramble("status")).match(/^(warning|critical): .*/gm)).toEqual(["critical: The site barn is away"]);

    // One board returns later than the others.
    await lab.partition(["b1"], ["b4"]);
    await expect.poll(() => readVerdict("pump"), patiently).toMatch(/the site barn is coming back$/);
    await wait(15_000);
    await lab.heal();
    await expectAllRunning();
    await expect.poll(listAlerts, patiently).toEqual(["firing site.barn.away", "resolved site.barn.away"]);
    expect(await listContainers()).toEqual(containers);
  });

  it("loses its uplink every other 20 s: no container restarts, and there is one alert", async () => {
    const earlier = listAlerts().length;
    for (let round = 0; round < 3; round += 1) {
      await lab.partition(["b1"], barn);
      await wait(20_000);
      await lab.heal();
      await wait(20_000);
    }
    await expect
      .poll(() => listAlerts().slice(earlier), patiently)
      .toEqual(["firing site.barn.away", "resolved site.barn.away"]);
    expect(await listContainers()).toEqual(containers);
  });

  it("tells the fleet that a board without a link is alive, and later that it is dead", async () => {
    await lab.partition(["b1"], ["b3"]);
    await expect.poll(() => readVerdict("meter"), patiently).toMatch(/b3 is offline, but b[24] still reaches it$/);
    await lab.kill("b3");
    await expect.poll(() => readVerdict("meter"), patiently).toBe("Down: b3 is offline");
    await expect.poll(listAlerts, patiently).toContain("firing node.b3.offline");
  });
});
