/** MqttBridges in a fleet with the real API server, controllers and slices: their Services, and what each board gets. */
import { expect, it, onTestFinished } from "vitest";
import type { Loose } from "#test/support/apiserver/test-api.ts";
import { startTwoNamespaces } from "#test/support/two-namespaces.ts";
import { pod, service } from "./references/trial.ts";

const orderKey = "MqttBridge team/readings";
const spec = { url: "mqtt://broker.example", send: [{ topic: "sensors/#" }] };

async function startFleet() {
  const { fleet, shop, team } = await startTwoNamespaces();
  onTestFinished(() => fleet.stop());
  fleet.addBoard("b2");
  await fleet.until("b2 has joined", async () => (await shop.find("Node", "b2")) !== undefined);
  const inSlice = (board: string, key: string): Loose => fleet.boards.get(board)?.slice.get(key);
  return {
    fleet,
    shop,
    team,
    inSlice,
    report: (board: string, entries: object[]) =>
      fleet.boards.get(board)?.reportNode({}, { "bramble.io/bridges": JSON.stringify(entries) }),
    remove: (path: string) => fleet.test.send("DELETE", path),
    waitForState: (reason: string) =>
      fleet.until(
        reason,
        async () => (await team.find("MqttBridge", "readings")).status.conditions?.[0].reason === reason,
      ),
  };
}

it("leaves a Service of the same name alone, and keeps its own one intact", async () => {
  const { fleet, team, inSlice, remove, waitForState } = await startFleet();
  const foreign = await team.create("Service", "readings", service({ selector: { app: "web" } }));
  await team.create("Pod", "sensor", pod({ nodeName: "b2" }));
  await team.create("MqttBridge", "readings", { spec });
  await waitForState("NameTaken");
  await fleet.until("the board has the bridge", () => inSlice("b2", orderKey) !== undefined);
  expect([await team.find("Service", "readings"), inSlice("b2", orderKey).clusterIP]).toEqual([foreign, undefined]);

  await remove("/api/v1/namespaces/team/services/readings");
  await waitForState("Ready");
  const own = (await team.find("Service", "readings")).spec;
  await fleet.until("the board has the address", () => inSlice("b2", orderKey).clusterIP === own.clusterIP);
  await team.patch("Service", "readings", { spec: { type: "NodePort", selector: { app: "web" } } });
  await fleet.until(
    "the Service is repaired",
    async () => (await team.find("Service", "readings")).spec.type === "ClusterIP",
  );
  expect((await team.find("Service", "readings")).spec).toEqual(own);
  await remove("/apis/bramble.io/v1/namespaces/team/mqttbridges/readings");
  await fleet.until("the Service is gone", async () => (await team.find("Service", "readings")) === undefined);
});

it("shows a refused Service, until it is allowed", async () => {
  const { fleet, shop, team, remove, waitForState } = await startFleet();
  await shop.in("team").create("ResourceQuota", "none", { spec: { hard: { services: "0" } } });
  await fleet.pass(500);
  await team.create("MqttBridge", "readings", { spec });
  await waitForState("ServiceRefused");
  await remove("/api/v1/namespaces/team/resourcequotas/none");
  await waitForState("Ready");
});

it("gives a board the bridge and its own account while it has pods or a backlog, and tells it of the deletion", async () => {
  const { fleet, team, inSlice, report, remove } = await startFleet();
  await team.create("Secret", "account", { stringData: { username: "all", password: "first" } });
  const variant = {
    labels: { "bramble.io/variant-of": "account" },
    annotations: { "bramble.io/nodes": "kubernetes.io/hostname=b2" },
  };
  await team.create("Secret", "account-b2", { metadata: variant, stringData: { username: "b2" } });
  await team.create("MqttBridge", "readings", { spec: { ...spec, secretName: "account" } });
  await team.create("Pod", "sensor", pod({ nodeName: "b2" }));
  const readAccount = () => inSlice("b2", "Secret team/account")?.data;
  await fleet.until("b2 has its account", () => readAccount()?.username === btoa("b2"));
  const { id } = inSlice("b2", orderKey);
  for (const board of ["b1", "b2"]) report(board, [{ id }]);
  await fleet.pass(1_000);
  await remove("/api/v1/namespaces/team/pods/sensor");
  await fleet.until("the pod is gone", () => inSlice("b2", "Pod team/sensor") === undefined);
  await team.patch("Secret", "account", { stringData: { password: "second" } });
  await fleet.until("b2 has the new password", () => readAccount()?.password === btoa("second"));
  expect([inSlice("b1", orderKey), inSlice("b1", "Secret team/account")]).toEqual([undefined, undefined]);

  report("b2", [{ id, isIdle: true }]);
  await fleet.until("b2 has neither", () => (inSlice("b2", orderKey) ?? readAccount()) === undefined);
  expect(inSlice("b2", `DeletedMqttBridge /${id}`)).toBeUndefined();
  await remove("/apis/bramble.io/v1/namespaces/team/mqttbridges/readings");
  await fleet.until("b2 learns of the deletion", () => inSlice("b2", `DeletedMqttBridge /${id}`) !== undefined);
});

it("applies the NetworkPolicies of both namespaces to the destination", async () => {
  const { fleet, shop, team, inSlice, waitForState } = await startFleet();
  const fromTeam = [{ namespaceSelector: { matchLabels: { "kubernetes.io/metadata.name": "team" } } }];
  await shop.create("NetworkPolicy", "own", { spec: { podSelector: {}, ingress: [{ from: fromTeam }] } });
  await shop.create("Pod", "broker", pod({ nodeName: "b1" }, {}, { labels: { app: "broker" } }));
  const ports = [{ port: 1883, targetPort: 11883 }];
  await shop.create("Service", "broker", service({ selector: { app: "broker" }, ports }));
  await team.create("Pod", "sensor", pod({ nodeName: "b2" }));
  await team.create("MqttBridge", "readings", { spec: { ...spec, url: "mqtt://broker.shop.svc" } });
  const findOpening = () => inSlice("b1", "NetworkPolicy shop/bridge:team:readings");
  await fleet.until("the destination's board admits b2", () => findOpening() !== undefined);
  const cidr = (await shop.find("Node", "b2")).spec.podCIDR.replace("0/24", "1/32");
  expect(findOpening().spec.ingress).toEqual([
    { from: [{ ipBlock: { cidr } }], ports: [{ protocol: "TCP", port: 11883 }] },
  ]);

  const toLan = { to: [{ ipBlock: { cidr: "192.168.1.0/24" } }] };
  await team.create("NetworkPolicy", "lan", { spec: { podSelector: {}, policyTypes: ["Egress"], egress: [toLan] } });
  await waitForState("DestinationForbidden");
  await fleet.until("the opening is gone", () => findOpening() === undefined);
  const toBroker = { to: [{ namespaceSelector: {}, podSelector: { matchLabels: { app: "broker" } } }] };
  const forSome = { podSelector: { matchLabels: { app: "any" } }, policyTypes: ["Egress"], egress: [toBroker] };
  await team.create("NetworkPolicy", "some", { spec: forSome });
  await waitForState("Ready");

  await team.patch("MqttBridge", "readings", { spec: { url: "mqtt://broker.example" } });
  await fleet.until("the board has the blocks", () => inSlice("b2", orderKey).reach.blocks !== undefined);
  expect(inSlice("b2", orderKey).reach).toEqual({ blocks: [{ cidr: "192.168.1.0/24", except: [] }] });
  await team.patch("MqttBridge", "readings", { spec: { url: "mqtt://readings" } });
  await waitForState("DestinationForbidden");
});

it("shows the backlogs of the bridge's own boards, and warns of them at deletions", async () => {
  const { fleet, team, inSlice } = await startFleet();
  await team.create("Pod", "sensor", pod({ nodeName: "b2" }));
  await team.create("MqttBridge", "readings", { spec });
  await fleet.until("the board has the bridge", () => inSlice("b2", orderKey) !== undefined);
  const figures = { backlogMessages: 12, backlogBytes: 600, oldestAgeSeconds: 30, dropped: { size: 2 } };
  const summary = { problems: ["Waiting"], time: "2027-01-01T00:00:00Z", ...figures };
  const annotations = { "bramble.io/bridge-summaries": JSON.stringify({ [inSlice("b2", orderKey).id]: summary }) };
  for (const board of ["b1", "b2"]) fleet.boards.get(board)?.reportNode({}, annotations);
  const readBoards = async () => (await team.find("MqttBridge", "readings")).status.boards;
  await fleet.until("the status has the backlog", async () => (await readBoards()).length > 0);
  expect(await readBoards()).toEqual([{ node: "b2", ...summary }]);

  const listWarnings = async (path: string) =>
    (await fleet.test.send("DELETE", path, { dryRun: ["All"] })).warnings ?? [];
  const bridgePath = "/apis/bramble.io/v1/namespaces/team/mqttbridges/readings";
  for (const path of [bridgePath, "/api/v1/namespaces/team", "/api/v1/nodes/b2"])
    expect(await listWarnings(path)).toEqual([
      expect.stringMatching(/has a backlog on b2: at least 12 unsent messages \(counted \d+ \w+ ago\)/),
    ]);
  expect(await listWarnings("/api/v1/namespaces/shop")).toEqual([]);

  const listWarningsAtChange = async (keep: object) => {
    const bridge = await team.find("MqttBridge", "readings");
    const changed = { ...bridge, spec: { ...bridge.spec, keep } };
    return (await fleet.test.send("PUT", `${bridgePath}?dryRun=All`, changed)).warnings ?? [];
  };
  for (const keep of [{ size: "1Mi" }, { age: "1h" }])
    expect(await listWarningsAtChange(keep)).toEqual([
      expect.stringContaining("lowered while b2 has a backlog: at least 12"),
    ]);
  expect(await listWarningsAtChange({ size: "1Gi" })).toEqual([]);
});

it("runs only the eight oldest bridges of a namespace", async () => {
  const { fleet, team, inSlice, remove, waitForState } = await startFleet();
  await team.create("Pod", "sensor", pod({ nodeName: "b2" }));
  for (let index = 0; index < 8; index += 1) await team.create("MqttBridge", `x${index}`, { spec });
  await fleet.pass(1_500);
  await team.create("MqttBridge", "readings", { spec });
  await waitForState("TooManyBridges");
  await fleet.pass(1_000);
  expect([inSlice("b2", "MqttBridge team/x7")?.kind, inSlice("b2", orderKey)]).toEqual(["MqttBridge", undefined]);
  await remove("/apis/bramble.io/v1/namespaces/team/mqttbridges/x0");
  await waitForState("Ready");
  await fleet.until("the board has the bridge", () => inSlice("b2", orderKey) !== undefined);
});
