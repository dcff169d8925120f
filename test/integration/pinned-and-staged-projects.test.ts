/** `bramble rollout` for a Compose project of several services, with the real controllers and simulated boards. */

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import type { ApiTransport } from "#api/exchange.ts";
import { daemonSetResource } from "#api/kinds/apps/daemon-set.ts";
import { podSchema } from "#api/kinds/pod.ts";
import { projectResource } from "#capabilities/rollouts/contract/projects/project.ts";
import { rolloutStateResource } from "#capabilities/rollouts/contract/rollout-state.ts";
import { administrator } from "#test/support/apiserver/test-api.ts";
import { imageOf, RolloutFleet } from "#test/support/capabilities/rollouts/leader/stages/rollout-fleet.ts";
import { brambleCommand, connectionTo } from "#test/support/cli/bramble-command.ts";
import { changeFiles } from "#test/support/git-server.ts";

const shop = { namespace: "shop", name: "shop" };
let fleet: RolloutFleet;
let home: string;
let api: ApiTransport;

beforeEach(async () => {
  fleet = await RolloutFleet.start("DaemonSet");
  api = fleet.small.test.api.asTransport(administrator);
  home = mkdtempSync(join(tmpdir(), "bramble-projects-"));
});
afterEach(async () => {
  rmSync(home, { recursive: true });
  await fleet.small.stop();
});

function bramble(line: string | readonly string[]) {
  return brambleCommand(line, {
    actions: { connect: async () => connectionTo(api) },
    nowMs: fleet.small.test.clock.nowMs(),
    meanwhile: (ms) => fleet.small.pass(ms),
  });
}

/** Runs a command that must succeed, and returns its output with single spaces. */
async function run(line: string | readonly string[]): Promise<string> {
  const { code, out, err } = await bramble(line);
  expect(code, err).toBe(0);
  return (out + err).replace(/ +/g, " ").replaceAll(" \n", "\n");
}

const status = () => run("rollout status app/shop --watch=false");

/** Writes a project of these services with their images. `report` is replicated. */
function write(images: Readonly<Record<string, string>>, policy = "none"): void {
  const deploy = { mode: "global", labels: { "bramble.io/rollout-policy": policy } };
  const services = Object.entries(images).map(([name, image]) => [
    name,
    { image, ...(name !== "report" && { deploy }) },
  ]);
  changeFiles(home, { "compose.yaml": JSON.stringify({ name: "shop", services: Object.fromEntries(services) }) });
}

function up(images: Readonly<Record<string, string>>, { policy = "none", flags = "--wait --wait-timeout 90" } = {}) {
  write(images, policy);
  return run(`compose -f ${home} up -d ${flags}`);
}

async function listImages(board: string): Promise<string> {
  const own = (await fleet.pods()).filter(({ spec }) => spec.nodeName === board).map(imageOf);
  return own
    .filter((image) => !image.startsWith("report"))
    .sort()
    .join(" ");
}

const runs = (board: string, images: string) =>
  fleet.small.until(`${board} runs ${images}`, async () => (await listImages(board)) === images);

it("shows one table and one number, and approves all services at once", async () => {
  const stages = [
    { name: "first", count: 1, waitSeconds: 1 },
    { name: "rest", approval: true, waitSeconds: 1 },
  ];
  await fleet.setPolicy({ stages, deadlineSeconds: 5 });
  await up({ till: "till:1", db: "db:1", legacy: "legacy:1", report: "report:1" }, { policy: "careful" });
  await fleet.small.pass(7_000);
  expect(await run("rollout pin app/shop --board b2")).toBe(
    "application/shop pinned to revision 1 on 1 board: b2\nNote: not pinned, because they have no pod on each board: report\n",
  );
  fleet.small.boards.get("b4")?.cable.unplug();
  await fleet.small.pass(20_000);
  await up(
    { till: "till:2", db: "db:2", modern: "modern:1", report: "report:1" },
    { policy: "careful", flags: "--message tips" },
  );
  await fleet.small.pass(5_000);
  expect((await status()).replace(/for \d+s/, "for a while").split("\n")).toEqual([
    `Revision 2 of shop (tips) by ${administrator.user}: changed db, till; added modern; removed legacy`,
    "BOARD REVISION STEP WHY",
    "b1 2 done",
    "b2 1 pinned to revision 1, for a while",
    "b3 1 waiting its stage has not begun",
    "b4 1 offline it is updated when it returns",
    "Boards run revision 1 on 3 (offline: b4), revision 2 on 1",
    "The stage rest waits for `bramble rollout approve`.",
    'service "report" successfully rolled out',
    'Waiting for application "shop" rollout to finish: 1 out of 2 boards have been updated...',
    "",
  ]);
  expect(await run("compose -p shop ps till")).toMatch(/BOARD REVISION PORTS.* b1 2\n/s);

  expect(await run("rollout pause daemonset/db -n shop")).toBe(
    "application/shop paused\nNote: db is a service of app/shop, which rolls out as a whole\n",
  );
  await fleet.small.pass(500);
  expect(await status()).toContain("Paused, until `bramble rollout resume`.");
  await run("rollout resume app/shop");
  await fleet.small.pass(500);
  expect(await run("rollout approve app/shop")).toBe("application/shop: stage rest approved\n");
  await runs("b3", "db:2 modern:1 till:2");
  await fleet.small.pass(3_000);
  expect(await listImages("b2")).toBe("db:1 legacy:1 till:1");
  expect(await status()).toMatch(
    /"shop" rolled out, except on boards that were left behind \(pinned: b2; offline: b4\)\n$/,
  );

  const history = await run("rollout history app/shop");
  expect(history.match(/REVISION/g)).toHaveLength(1);
  expect(history).toMatch(
    /\n2 tips \S+ \S+ running 2 db: image db:1 -> db:2; till: image till:1 -> till:2; modern added: image modern:1; legacy removed\n/,
  );
  expect(history).toMatch(/Pinned to revision 1, for \d+s: b2/);
  expect(JSON.parse(await run("rollout history app/shop --revision 2 -o json"))).toMatchObject({
    changeCause: "tips",
    comparedWith: 1,
    services: { changed: ["db", "till"], added: ["modern"], removed: ["legacy"] },
  });
});

it("does not wait for the boards on which a revision changes nothing", async () => {
  await fleet.setPolicy({
    stages: [{ name: "first", count: 1, waitSeconds: 2 }, { name: "rest" }],
    deadlineSeconds: 30,
  });
  await up({ till: "till:1" }, { policy: "careful" });
  await fleet.small.pass(35_000);
  await run("label board b2 shop=north");
  expect(await run("values set app/shop A=1 B=2 --boards shop=north")).toMatch(
    /^(?!.*secret\S+ changed).*north created/s,
  );
  await fleet.small.pass(8_000);
  expect(await status()).toMatch(
    /changed till\nBoards run revision 1 on 3, revision 2 on 1\napplication "shop" successfully rolled out\n$/,
  );
});

it("never reports the success of the previous revision", async () => {
  await up({ till: "till:1", db: "db:1", report: "report:1" });
  await run("label board b2 shop=north");
  const changes = [
    ["set image daemonset/till till=till:2 -n shop", "changed till"],
    ["set image deployment/report report=report:2 -n shop", "changed report"],
    ["values set app/shop -c db A=1 --boards shop=north", "changed db"],
    ["rollout restart app/shop", "changed db, report, till"],
  ];
  for (const [index, [command = "", changed]] of changes.entries()) {
    await run(command);
    expect(await status()).toMatch(new RegExp(`^Revision ${index + 2} of shop by .*: ${changed}\n`));
    await fleet.small.pass(3_000);
  }
  expect(await status()).toMatch(/Boards run revision 5 on 4\n.*application "shop" successfully rolled out\n$/s);
});

it("fails after a rollback, until another change is applied", async () => {
  await fleet.setPolicy({
    stages: [
      { name: "first", count: 1, waitSeconds: 1 },
      { name: "rest", waitSeconds: 1 },
    ],
    deadlineSeconds: 5,
  });
  await up({ till: "till:1", db: "db:1" }, { policy: "careful" });
  await fleet.small.pass(7_000);
  write({ till: "crashes", db: "db:2" }, "careful");
  expect(await bramble(`compose -f ${home} up -d --wait --wait-timeout 30`)).toMatchObject({
    code: 1,
    err: expect.stringMatching(/shop has failed: .*revision 2 failed on b1/),
  });
  await runs("b1", "db:1 till:1");
  const readPhase = async () =>
    (await fleet.small.client.get(rolloutStateResource, { ...shop, name: "project.shop" })).status.phase;
  await fleet.small.until("it is undone", async () => (await readPhase()) === "Undone");
  await fleet.small.pass(200);
  expect([...(fleet.reached.get("db:2") ?? [])]).toEqual(["b1"]);
  const { code, err } = await bramble("rollout status app/shop --timeout 5s");
  expect([code, err]).toEqual([
    1,
    expect.stringMatching(/^Warning: the last update was undone.*bramble: the update was undone: revision 2/s),
  ]);
  expect(await run("rollout history app/shop")).toMatch(/\n1 .* running 4 .*\n2 .* undone 0 /);

  await up({ till: "till:1", db: "db:1", report: "report:1" }, { policy: "careful" });
  expect(await status()).toMatch(/^Revision 3 of shop by .*: added report\n.*"shop" successfully rolled out\n$/s);
});

it("names the services that an apply has not reached", async () => {
  await up({ till: "till:1", db: "db:1" });
  const { spec } = await fleet.small.client.get(projectResource, shop);
  const services = spec.services.map((each) => (each.name === "db" ? { ...each, digest: "later" } : each));
  await fleet.small.client.mergePatch(projectResource, shop, { spec: { services } });
  expect(await status()).toBe(
    'Waiting for application "shop": the last apply has not reached db, so no board gets it until it is applied again\n',
  );
});

it("names a service that is broken on one board, and fails if it crashes on all", async () => {
  const printer = (crashesOn: RegExp) => {
    const crashed = { state: { waiting: { reason: "CrashLoopBackOff" } }, lastState: { terminated: { exitCode: 3 } } };
    const container = { name: "printer", image: "", imageID: "", ready: false, restartCount: 3, ...crashed };
    for (const [name, board] of fleet.small.boards)
      board.statusOf = (pod) =>
        crashesOn.test(`${imageOf(podSchema.parse(pod))} ${name}`) ? { containerStatuses: [container] } : undefined;
  };
  printer(/printer:1 b2/);
  await up({ till: "till:1", printer: "printer:1" }, { flags: "" });
  await fleet.small.pass(5_000);
  expect(await up({ till: "till:2", printer: "printer:1" })).toContain(
    "printer is not up to date on some boards (did not work before: b2)",
  );
  expect(await status()).toContain("The service printer is broken on b2");

  await run("compose -p shop down");
  printer(/printer/);
  write({ till: "till:1", printer: "printer:1" });
  expect((await bramble(`compose -f ${home} up -d --wait --wait-timeout 30`)).err).toContain("printer has failed");
  await fleet.small.pass(5_000);
  expect(await bramble("rollout status app/shop --watch=false")).toMatchObject({
    code: 1,
    err: expect.stringContaining("printer crashes on every board"),
  });
});

it("refuses to steer one service, and judges a pin like an undo of each service", async () => {
  const { client, test } = fleet.small;
  await up({ till: "till:1", db: "db:1" });
  await up({ till: "till:1", db: "db:2" });
  await run("rollout pin app/shop --board b1");
  await fleet.small.pass(500);
  const annotate = (key: string, text: string | null) =>
    client.mergePatch(daemonSetResource, { ...shop, name: "db" }, { metadata: { annotations: { [key]: text } } });
  for (const [key, text, verb] of [
    ["pinned-boards", '[{"boards":["b2"],"revision":9}]', "pin"],
    ["pinned-boards", null, "unpin"],
    ["rollout-paused", "true", "pause"],
    ["rollout-approved", "x", "approve"],
  ] as const)
    await expect(annotate(`bramble.io/${key}`, text)).rejects.toThrow(`bramble rollout ${verb} app/shop -n shop`);
  expect((await annotate("team", "north")).metadata.annotations).toHaveProperty(["bramble.io/pinned-boards"]);

  expect((await bramble("rollout pin app/shop --board b2 --revision 9")).err).toContain("available are 1, 2");
  const group = "/apis/admissionregistration.k8s.io/v1";
  await test.send("POST", `${group}/validatingadmissionpolicies`, {
    metadata: { name: "old" },
    spec: {
      matchConstraints: {
        resourceRules: [
          { apiGroups: ["apps"], apiVersions: ["v1"], operations: ["UPDATE"], resources: ["daemonsets"] },
        ],
      },
      validations: [
        { expression: "object.spec.template.spec.containers[0].image != 'db:1'", message: "db:1 has a leak" },
      ],
    },
  });
  await test.send("POST", `${group}/validatingadmissionpolicybindings`, {
    metadata: { name: "old" },
    spec: { policyName: "old", validationActions: ["Deny"] },
  });
  await fleet.small.pass(500);
  expect((await bramble("rollout pin app/shop --board b2 --revision 1")).err).toContain("db:1 has a leak");
  await test.send("DELETE", `${group}/validatingadmissionpolicybindings/old`);
  await fleet.small.pass(500);
  await run([
    "annotate",
    "project/shop",
    "-n",
    "shop",
    "--overwrite",
    'bramble.io/pinned-boards=[{"boards":["b2"],"revision":1}]',
  ]);
  await runs("b2", "db:1 till:1");
});

it("lists revisions and pods only by their labels", async () => {
  await up({ till: "till:1", db: "db:1" });
  const unselected: string[] = [];
  const { request } = api;
  api = {
    ...api,
    request: (sent, ...rest) => {
      if (/(revisions|pods)$/.test(sent.path) && sent.query?.["labelSelector"] === undefined)
        unselected.push(sent.path);
      return request(sent, ...rest);
    },
  };
  await status();
  expect(unselected).toEqual([]);
});

it("undoes the application by a service's name, and says when a stop holds a revision", async () => {
  await up({ till: "till:1", db: "db:1" });
  await up({ till: "till:2", db: "db:2" });
  expect(await run("rollout undo daemonset/db -n shop --yes")).toContain("db is a service of app/shop");
  for (const board of fleet.small.boards.keys()) await runs(board, "db:1 till:1");
  await run("compose -p shop stop db");
  await run("set image daemonset/db db=db:3 -n shop");
  expect(await status()).toContain("its rollout rests until you start db");
  expect(await run("rollout history app/shop")).toMatch(/\n2 .* undone .*\n3 .* db: image db:1 -> db:3\n/);
});
