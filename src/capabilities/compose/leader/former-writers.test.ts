/** Renamed Compose services, with the real command, API, controllers and scheduler. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { deploymentResource } from "#api/kinds/apps/deployment.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { isPodReady } from "#api/kinds/pod-state.ts";
import { findCondition } from "#api/meta/condition.ts";
import { administrator } from "#test/support/apiserver/test-api.ts";
import { SmallFleet } from "#test/support/boards/small-fleet.ts";
import { brambleCommand, connectionTo } from "#test/support/cli/bramble-command.ts";
import { changeFiles } from "#test/support/git-server.ts";
import { appNameLabel } from "../contract/annotations.ts";
import { lifecycleAnnotation } from "../contract/lifecycle.ts";

vi.setConfig({ testTimeout: 120_000 });

const namespace = "shop";
let fleet: SmallFleet;
let home: string;
/** At each start of a pod, the services that its board has. Terminating pods count. */
let starts: string[];

const service = (name: string, mount = "data:/data", more = "") =>
  `  ${name}: {image: db, volumes: ["${mount}"], ${more}}\n`;
const serviceOf = ({ metadata }: Pick<Pod, "metadata">) => metadata.labels?.[appNameLabel];
const listPods = async () => (await fleet.client.list(podResource)).items;

async function bramble(line: string): Promise<void> {
  const connect = async () => connectionTo(fleet.test.api.asTransport(administrator));
  const actions = { connect, boardOfFleet: async () => undefined };
  const { code, err } = await brambleCommand(line, { actions, meanwhile: () => fleet.pass(200) });
  expect(code, err).toBe(0);
}

/** An apply prunes only what its own field manager has applied. */
function apply(services: readonly string[], flags = ""): Promise<void> {
  changeFiles(home, { "compose.yaml": `name: shop\nservices:\n${services.join("")}volumes: {data: , other: }\n` });
  return bramble(`apply -f ${home}${flags}`);
}

function waitUntilRunning(...services: string[]): Promise<void> {
  return fleet.until(`${services} run`, async () => {
    const pods = await listPods();
    return pods.every(isPodReady) && `${pods.map(serviceOf).sort()}` === `${services}`;
  });
}

async function readWait(name: string): Promise<string | undefined> {
  await fleet.pass(3_000);
  const pod = (await listPods()).find((each) => serviceOf(each) === name);
  return findCondition(pod?.status.conditions, "PodScheduled")?.message;
}

/** Leaves the workload as release 0.8.0 has applied it. */
async function forgetWriters(name: string): Promise<void> {
  const patch = { metadata: { annotations: lifecycleAnnotation.entry({}) } };
  await fleet.client.mergePatch(deploymentResource, { namespace, name }, patch);
}

async function deletePods(): Promise<void> {
  for (const pod of await listPods()) await fleet.client.remove(podResource, pod, {});
}

beforeEach(async () => {
  fleet = await SmallFleet.start(["b1"]);
  home = mkdtempSync(join(tmpdir(), "bramble-rename-"));
  starts = [];
  const board = fleet.boards.get("b1") ?? expect.unreachable();
  board.statusOf = () => {
    const pods = [...board.slice.values()].filter(({ kind }) => kind === "Pod");
    starts.push(`${pods.map(({ metadata }) => Object(metadata["labels"])[appNameLabel]).sort()}`);
    return undefined;
  };
});
afterEach(async () => {
  await fleet.stop();
  rmSync(home, { recursive: true });
});

it("starts a renamed service after the end of its old pod, also when the renaming is undone", async () => {
  await apply([service("db")]);
  await waitUntilRunning("db");
  await apply([service("postgres")]);
  await waitUntilRunning("postgres");
  await bramble("rollout undo app/shop -n shop");
  await waitUntilRunning("db");
  expect(starts).toEqual(["db", "postgres", "db"]);
});

it.each([
  ["a claim", "data:/data", "", "the claim data", "deployment"],
  ["a folder of the board", "/srv/db:/data", "", "the host path /srv/db", "deployment"],
])("waits on %s while the old service is not pruned, and says what to do", async (_, mount, more, data, kind) => {
  await apply([service("db", mount, more)], " --field-manager other");
  await waitUntilRunning("db");
  await apply([service("postgres", mount, more)], " --force-conflicts");
  const wait = (await readWait("postgres")) ?? "";
  expect(wait).toContain(data);
  expect(wait).toContain(`\`bramble delete ${kind}/db -n shop\``);
  await bramble(/`bramble (.*?)`/.exec(wait)?.[1] ?? "");
  await waitUntilRunning("postgres");
  expect(starts).toEqual(["db", "postgres"]);
});

it("gives the folder of a global service to its successor in one turn, even if the old service is not pruned", async () => {
  await apply([service("db", "/srv/db:/data", "deploy: {mode: global}")], " --field-manager other");
  await waitUntilRunning("db");
  await apply([service("postgres", "/srv/db:/data", "deploy: {mode: global}")], " --force-conflicts");
  expect(await readWait("postgres")).toBeUndefined();
  await waitUntilRunning("postgres");
  expect(starts).toEqual(["db", "postgres"]);
});

it("does not wait for the writer of a folder on a board that is offline", async () => {
  const placed = (constraint: string) => `deploy: {placement: {constraints: ["node.hostname ${constraint}"]}}`;
  await apply([service("db", "/srv/db:/data", placed("== b1"))]);
  await waitUntilRunning("db");
  fleet.addBoard("b2");
  fleet.boards.get("b1")?.cable.unplug();
  await apply([service("postgres", "/srv/db:/data", placed("!= b1"))]);
  await fleet.until("it runs on the other board", async () =>
    (await listPods()).some((pod) => serviceOf(pod) === "postgres" && pod.spec.nodeName === "b2"),
  );
});

it("waits for a service of release 0.8.0, and lets only one of the two start again", async () => {
  await apply([service("db")], " --field-manager other");
  await forgetWriters("db");
  await waitUntilRunning("db");
  await apply([service("postgres")], " --force-conflicts");
  await fleet.pass(3_000);
  await deletePods();
  await fleet.changeLeader();
  await fleet.pass(3_000);
  expect(starts).toEqual(["db", expect.stringMatching(/^(db|postgres)$/)]);
});

it("does not start the waiting pod when its own service is deleted", async () => {
  await apply([service("db")], " --field-manager other");
  await waitUntilRunning("db");
  await apply([service("postgres")], " --force-conflicts");
  await fleet.pass(3_000);
  await bramble("delete deployment/postgres -n shop --cascade=orphan");
  await fleet.pass(3_000);
  expect(starts).not.toContain("db,postgres");
});

it("runs services that share a volume, also while one is renamed and after release 0.8.0", async () => {
  await apply([service("db"), service("worker")]);
  await waitUntilRunning("db", "worker");
  for (const name of ["db", "worker"]) await forgetWriters(name);
  await deletePods();
  await waitUntilRunning("db", "worker");
  await apply([service("postgres"), service("worker")], " --force-conflicts");
  await waitUntilRunning("postgres", "worker");
  expect(starts.at(-1)).toBe("postgres,worker");
});

it("runs services of two profiles that share a volume", async () => {
  const services = ["one", "two"].map((name) => service(name, "data:/data", `profiles: [${name}]`));
  await apply(services, " --profile one");
  await apply(services, " --profile two");
  await waitUntilRunning("one", "two");
});

it.each(["", "deploy: {update_config: {order: start-first}}"])(
  "lets two services with '%s' exchange their volumes",
  async (more) => {
    await apply([service("one", "data:/data", more), service("two", "other:/data", more)]);
    await waitUntilRunning("one", "two");
    await apply([service("one", "other:/data", more), service("two", "data:/data", more)]);
    await fleet.until("both are replaced", () => starts.length === 4);
    await waitUntilRunning("one", "two");
  },
);
