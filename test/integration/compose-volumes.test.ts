/** The claims for the `VOLUME`s of Compose services' images, with the real controllers and scheduler. */
import { afterEach, beforeEach, expect, it } from "vitest";
import { persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { type Pod, podResource, podSchema } from "#api/kinds/pod.ts";
import { claimsOfPod } from "#api/pod-claims.ts";
import {
  needsClaimsMessage,
  needsClaimsReason,
  unmountedVolumePaths,
} from "#capabilities/compose/contract/image-volumes.ts";
import { SmallFleet } from "#test/support/boards/small-fleet.ts";
import { converted } from "#test/support/capabilities/compose/contract/converted.ts";

let fleet: SmallFleet;

/** Boards find `VOLUME /data` in the images `store`. */
function statusOf(object: unknown) {
  const { metadata, spec } = podSchema.parse(object);
  const [container] = spec.containers;
  const paths = container?.image?.startsWith("store") ? unmountedVolumePaths(container, ["/data"]) : [];
  if (paths.length === 0 || metadata.annotations?.["bramble.io/image-volumes"] !== "claims") return undefined;
  const state = { waiting: { reason: needsClaimsReason, message: needsClaimsMessage(paths) } };
  const status = { name: container?.name, state, ready: false, restartCount: 0, image: "", imageID: "" };
  return { phase: "Pending", containerStatuses: [status] };
}

beforeEach(async () => {
  fleet = await SmallFleet.start(["b1", "b2", "b3"]);
  for (const board of fleet.boards.values()) board.statusOf = statusOf;
  await fleet.pass(500);
});
afterEach(() => fleet.stop());

const apply = (service: string, project = "home") => applyServices(`db: {${service}}`, project);

async function applyServices(services: string, project = "home"): Promise<void> {
  const { all } = converted(`name: ${project}\nservices: {${services}}`, { namespace: "default" });
  for (const object of all.filter(({ kind }) => kind !== "Service" && kind !== "NetworkPolicy")) {
    const path = `/apis/${object.apiVersion}/namespaces/default/${object.kind.toLowerCase()}s/${object.metadata.name}`;
    const reply = await fleet.test.send("PATCH", `${path}?fieldManager=test`, object, "application/apply-patch+yaml");
    expect(reply.status, reply.body.message).toBeLessThan(300);
  }
}

const pods = async () => (await fleet.client.list(podResource, { namespace: "default" })).items;
const isRunning = ({ status }: Pod) => status.phase === "Running";
const claims = async () => (await fleet.client.list(persistentVolumeClaimResource)).items;

/** The board and the claims of each pod, once there are `count` and all run that image. */
async function places(count: number, image: string): Promise<string[]> {
  const runs = ({ spec, status }: Pod) => status.phase === "Running" && spec.containers[0]?.image === image;
  await fleet.until(
    `${count} pods run ${image}`,
    async () => (await pods()).length === count && (await pods()).every(runs),
  );
  return (await pods()).map((pod) => [pod.spec.nodeName, ...claimsOfPod(pod).map(({ name }) => name)].join(" ")).sort();
}

it.each([
  ["one replica", "", 1],
  ["three replicas", ", scale: 3", 3],
  ["a global service", ", deploy: {mode: global, labels: {bramble.io/rollout-policy: none}}", 3],
])("gives %s claims of their own, which a newer image gets again", async (_, more, count) => {
  await apply(`image: store:1${more}`);
  const before = await places(count, "store:1");
  expect(new Set(before.map((place) => /^b\d (db-data-\S+)$/.exec(place)?.[1] ?? place.length)).size).toBe(count);
  expect((await claims()).map(({ status }) => status.phase)).toEqual(before.map(() => "Bound"));
  await fleet.changeLeader();
  await apply(`image: store:2${more}`);
  expect(await places(count, "store:2")).toEqual(before);
  await fleet.pass(10_000);
  const { transactions } = fleet.test.store;
  await fleet.pass(20_000);
  expect(fleet.test.store.transactions).toBe(transactions);
});

it("keeps the first replica's claim when the service grows and shrinks", async () => {
  await apply("image: store:1");
  const first = await places(1, "store:1");
  await apply("image: store:1, scale: 3");
  expect(await places(3, "store:1")).toEqual(expect.arrayContaining(first));
  await apply("image: store:1");
  expect(await places(1, "store:1")).toEqual(first);
});

it("makes claims only for the replicas that a quota admits", async () => {
  const quota = { metadata: { name: "few" }, spec: { hard: { pods: "2" } } };
  await fleet.test.send("POST", "/api/v1/namespaces/default/resourcequotas", quota);
  await fleet.pass(500);
  await apply("image: store:1, scale: 20");
  await places(2, "store:1");
  expect(await claims()).toHaveLength(2);
});

it("does not count the replaced pod of a Job as a failure", async () => {
  await apply("image: store:1, restart: 'no'");
  expect(await places(1, "store:1")).toEqual([expect.stringContaining("db-data-")]);
  const [job] = (await fleet.test.get("/apis/batch/v1/namespaces/default/jobs")).body.items;
  expect(job.status.failed ?? 0).toBe(0);
});

it.each([
  ["whose image has no VOLUME", "web:1", ""],
  ["that has a mount at the VOLUME", "store:1", ", tmpfs: /data/"],
  ["whose pods overlap", "store:1", ", deploy: {update_config: {order: start-first}}"],
])("makes no claim and no second pod for a service %s", async (_, image, more) => {
  await apply(`image: ${image}${more}`);
  expect(await places(1, image)).toEqual([expect.stringMatching(/^b\d$/)]);
  expect(await claims()).toEqual([]);
  expect([...fleet.boards.values()].flatMap(({ started }) => started)).toHaveLength(1);
});

it("keeps the claim of a renamed project, and gives it to no other project", async () => {
  await apply("image: store:1");
  const before = await places(1, "store:1");
  await apply("image: store:2", "house");
  expect(await places(1, "store:2")).toEqual(before);
  await fleet.test.send("DELETE", "/apis/apps/v1/namespaces/default/deployments/db", {});
  await places(0, "");
  await apply("image: store:3", "other");
  expect((await places(1, "store:3"))[0]?.split(" ")[1]).not.toBe(before[0]?.split(" ")[1]);
});

it.each(["b1", "b3"])("lends a claim to a service with volumes_from on %s, also across an update", async (board) => {
  const placement = `deploy: {placement: {constraints: [node.hostname == ${board}]}}`;
  const applyVersion = (image: string) =>
    applyServices(`db: {image: ${image}}, dump: {image: ${image}, volumes_from: [db], ${placement}}`);
  await applyVersion("store:1");
  const before = await places(2, "store:1");
  const [claim, ...others] = await claims();
  expect(others).toEqual([]);
  expect(before).toEqual([`${board} ${claim?.metadata.name}`, `${board} ${claim?.metadata.name}`]);
  await applyVersion("store:2");
  expect(await places(2, "store:2")).toEqual(before);
});

it("replaces no running pod for volumes_from, and leaves a service the claim that it has", async () => {
  await applyServices("db: {image: store:1}, dump: {image: store:1}");
  const before = await places(2, "store:1");
  await applyServices("db: {image: store:2}, dump: {image: store:2, volumes_from: [db]}");
  expect(await places(2, "store:2")).toEqual(before);

  await applyServices("db: {image: store:2}, tool: {image: tool, depends_on: [db]}");
  await fleet.until("tool runs", async () => (await pods()).filter(isRunning).length === 3);
  const uids = async () => (await pods()).map(({ metadata }) => metadata.uid);
  const running = await uids();
  await applyServices("db: {image: store:2}, tool: {image: tool, volumes_from: [db]}");
  await fleet.pass(5_000);
  expect(await uids()).toEqual(running);
});

it("leaves the pods of other workloads as their templates are", async () => {
  const deployment = converted("services: {db: {image: 'store:1'}}", { namespace: "default" }).find("Deployment", "db");
  await fleet.test.send("POST", "/apis/apps/v1/namespaces/default/deployments", {
    ...deployment,
    metadata: { name: "db" },
  });
  await places(1, "store:1");
  expect((await pods())[0]?.metadata.annotations).toBeUndefined();
});
