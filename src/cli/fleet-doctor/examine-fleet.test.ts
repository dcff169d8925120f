/** The command against a real API server. The test plays the boards, and the controller that ends namespaces. */
import { beforeEach, expect, it } from "vitest";
import { parse } from "yaml";
import { pauseImage } from "#agent/pause-image/pause-name.ts";
import { administrator, type Loose, TestApi } from "#test/support/apiserver/test-api.ts";
import { brambleCommand, connectionTo, type Trial } from "#test/support/cli/bramble-command.ts";
import { doctorLabel, podImage } from "./doctor-objects.ts";
import { heartbeatAnnotation } from "./doctor-run.ts";

const merge = "application/merge-patch+json";
const namespaces = "/api/v1/namespaces";
let fleet: TestApi;
/** Boards that neither start nor end pods. */
let frozen: string[];

beforeEach(async () => {
  fleet = await TestApi.open();
  frozen = [];
  await addBoard("b1");
});

async function addBoard(name: string, ready = "True", spec = {}, ...more: object[]): Promise<void> {
  await fleet.send("POST", "/api/v1/nodes", { metadata: { name }, spec });
  const addresses = [{ type: "InternalIP", address: `10.0.0.${name.slice(1)}` }];
  const status = { addresses, conditions: [{ type: "Ready", status: ready }, ...more] };
  await fleet.send("PATCH", `/api/v1/nodes/${name}/status`, { status }, merge);
}

const items = async (path: string): Promise<Loose[]> => (await fleet.get(path)).body.items;

/** The names of the doctor's namespaces, classes and pods. */
async function remains(): Promise<string[]> {
  const lists = await Promise.all([namespaces, "/apis/storage.k8s.io/v1/storageclasses", "/api/v1/pods"].map(items));
  return lists.flat().flatMap(({ metadata: { name, namespace } }) => (namespace ?? name).match(/.*doctor.*/) ?? []);
}

async function playFleet(): Promise<void> {
  for (const namespace of await items(namespaces)) {
    const path = `${namespaces}/${namespace.metadata.name}`;
    const isEnding = namespace.metadata.deletionTimestamp !== undefined;
    const pods = await items(`${path}/pods`);
    for (const pod of pods.filter(({ spec }) => !frozen.includes(spec.nodeName))) {
      const podPath = `${path}/pods/${pod.metadata.name}`;
      if (isEnding) await fleet.send("DELETE", podPath, { gracePeriodSeconds: 0 });
      else await fleet.send("PATCH", `${podPath}/status`, { status: statusOf(pod) }, merge);
    }
    if (isEnding && pods.length === 0)
      await fleet.send("PUT", `${path}/finalize`, { ...namespace, spec: { finalizers: [] } });
  }
}

function statusOf({ metadata, spec }: Loose): object {
  const message = spec.containers[0].command.map((_: string, index: number) => `${index} ok\n`).join("");
  const isServer = metadata.name.startsWith("server");
  const state = isServer ? { running: {} } : { terminated: { exitCode: 0, message } };
  const container = { name: "doctor", image: podImage, imageID: "", ready: isServer, restartCount: 0, state };
  return { phase: isServer ? "Running" : "Succeeded", podIP: "10.42.0.9", containerStatuses: [container] };
}

function doctor(options = "", trial: Trial = {}) {
  const connect = async () => connectionTo(fleet.api.asTransport(administrator));
  return brambleCommand(`doctor --fleet ${options}`, { actions: { connect }, meanwhile: playFleet, ...trial });
}

it("uses the image that every board has", () => expect(podImage).toBe(pauseImage));

it("tries cordoned and tainted boards, and shows an offline one without waiting for it", async () => {
  await addBoard("b2", "True", { unschedulable: true, taints: [{ key: "camera", effect: "NoExecute" }] });
  await addBoard("b3", "Unknown");
  const { code, out } = await doctor();
  expect(out).toMatch(/^b2 +ready, cordoned, tainted( +ok){7}\nb3 +offline( +-){7}$/m);
  expect(out).toContain("b3: offline, so it was not checked");
  expect([code, await remains()]).toEqual([1, []]);
});

it("gives up on a board that hangs, with its own report as the cause, and removes its pods", async () => {
  await addBoard("b2", "True", {}, { type: "Degraded", status: "True", message: "the engine\u001b hangs" });
  frozen = ["b2"];
  const { code, out } = await doctor("--timeout 5s -o yaml");
  expect(parse(out)).toMatchObject({
    failures: [{ boards: ["b2"], checks: ["pods", "volume"], cause: "the board reports: the engine hangs" }],
    leftovers: [],
  });
  expect([code, await remains()]).toEqual([1, []]);
});

it("says what it sampled in a large fleet", async () => {
  for (let number = 2; number <= 20; number += 1) await addBoard(`b${number}`);
  const { code, out } = await doctor();
  expect([code, out]).toEqual([0, expect.stringMatching(/sampled, 1\d\d of 380 pairs/)]);
});

it("tells a policy that refuses its pods once for all boards", async () => {
  await addBoard("b2");
  const admission = "/apis/admissionregistration.k8s.io/v1";
  const resourceRules = [{ apiGroups: [""], apiVersions: ["v1"], operations: ["CREATE"], resources: ["pods"] }];
  const policy = { matchConstraints: { resourceRules }, validations: [{ expression: "false", message: "no pods" }] };
  const metadata = { name: "closed" };
  await fleet.send("POST", `${admission}/validatingadmissionpolicies`, { metadata, spec: policy });
  const spec = { policyName: "closed", validationActions: ["Deny"] };
  await fleet.send("POST", `${admission}/validatingadmissionpolicybindings`, { metadata, spec });
  const { failures } = JSON.parse((await doctor("-o json")).out);
  expect(failures).toMatchObject([{ boards: ["b1", "b2"], cause: expect.stringMatching(/refused.*no pods/) }]);
  expect(await remains()).toEqual([]);
});

it("removes its objects after Ctrl-C", async () => {
  const keys = new AbortController();
  let made: string[] = [];
  const meanwhile = async () => {
    if (!keys.signal.aborted) made = await remains();
    keys.abort(new Error("interrupted"));
    await playFleet();
  };
  const { code, out, err } = await doctor("", { meanwhile, interruption: keys.signal });
  expect([code, out, made.length, await remains()]).toEqual([126, "", 4, []]);
  expect(err).toContain("bramble: interrupted");
});

it("removes a run that was killed, but neither one that goes on nor a user's namespace", async () => {
  for (const name of ["bramble-doctor-dead", "bramble-doctor-live", "my-doctor"])
    await fleet.send("POST", namespaces, { metadata: { name, labels: { [doctorLabel]: "true" } } });
  let beat = 0;
  const meanwhile = async () => {
    beat += 1;
    const metadata = { annotations: { [heartbeatAnnotation]: `${beat}` } };
    await fleet.send("PATCH", `${namespaces}/bramble-doctor-live`, { metadata }, merge);
    await playFleet();
  };
  expect((await doctor("", { meanwhile })).code).toBe(0);
  expect(await remains()).toEqual(["bramble-doctor-live", "my-doctor"]);
});

it("shows other runs that it is alive while it waits", async () => {
  frozen = ["b1"];
  const beats = new Set<string>();
  const meanwhile = async () => {
    for (const { metadata } of await items(namespaces)) beats.add(metadata.annotations?.[heartbeatAnnotation]);
    await playFleet();
  };
  await doctor("--timeout 10s", { meanwhile });
  expect(beats.size).toBeGreaterThan(4);
});

it.each([
  ["doctor --fleet --fix", "cannot be used with"],
  ["doctor --kubeconfig admin.yaml", "--kubeconfig needs --fleet"],
  ["doctor --fleet --timeout soon", "is not a duration"],
  ["doctor --fxi", "unknown option"],
])("refuses %s with a code that is no number of findings", async (words, message) => {
  expect(await brambleCommand(words, {})).toMatchObject({
    code: 126,
    err: expect.stringContaining(message),
  });
});
