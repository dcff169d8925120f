/** The data of the pages about the fleet as a whole, its network and its problems. */

import { type Overview, overviewPath } from "#protocol/telemetry/overview.ts";
import { samplePod, sampleStatus, sampleWorkload } from "#test/support/dashboard/sample-messages.ts";
import type { FixtureFleet } from "../fixture-fleet.ts";
import { longName } from "./history-pages.ts";

const minutesAgo = (minutes: number) => new Date(Date.now() - minutes * 60_000).toISOString();

/** A board that is offline, two with one fault that needs many words, applications that crash, and long names. */
export async function fillProblems(fixture: FixtureFleet): Promise<void> {
  const namespace = "default";
  const name = "zigbee-bridge-7d9f8c6b5-x2k4q";
  const owner = { resource: "deployments", name: "zigbee-bridge" };
  const { uid } = await fixture.addPod(name, "bridge", ["starting", "Error: cannot open /dev/ttyUSB0"]);
  fixture.say(
    { about: "pod", namespace, name },
    samplePod({
      uid,
      owner,
      status: "CrashLoopBackOff",
      message: "the container bridge has crashed",
      crashed: "bridge",
      containers: [{ name: "bridge", image: "koenkk/zigbee2mqtt:2.1.3" }],
      ready: 0,
      restarts: 4,
    }),
  );
  const verdict = { state: "Down", reason: "bridge crashes on pi-1" } as const;
  fixture.say({ about: "workload", namespace, ...owner }, sampleWorkload({ verdict, desired: 1, ready: 0 }));
  fixture.say(
    {
      about: "workload",
      namespace: "monitoring",
      resource: "statefulsets",
      name: "a-rather-long-name-for-an-application",
    },
    sampleWorkload({ addresses: ["http://10.0.0.1:30080"] }),
  );
  const command = `bramble logs -n ${namespace} ${name} --previous`;
  fixture.say(
    { about: "attention", id: "crash" },
    {
      severity: "critical",
      title: "zigbee-bridge keeps crashing on pi-1",
      advice: `Read its log: ${command}`,
      command,
      kind: "Pod",
      namespace,
      name,
      since: minutesAgo(12),
    },
  );
  const fault = {
    part: "ingress",
    reason: "PortTaken",
    message: "Service default/notes uses port 80 of this board",
    remedy:
      "free it, or choose other ports for Ingresses in /etc/bramble/config.yaml (ingressHttpPort, ingressHttpsPort)",
    condition: "Degraded",
    since: minutesAgo(3),
  } as const;
  for (const node of ["pi-4", longName]) {
    fixture.say({ about: "node", node, what: "availability" }, "online");
    fixture.say({ about: "node", node, what: "status" }, sampleStatus({ health: [fault] }));
    fixture.say(
      { about: "attention", id: `${node}.ingress` },
      { severity: "warning", title: `${node}: ${fault.message}`, advice: fault.remedy, node, since: fault.since },
    );
  }
  fixture.say(
    { about: "workload", namespace: longName, resource: "deployments", name: longName },
    sampleWorkload({ verdict }),
  );
  fixture.say({ about: "pod", namespace: longName, name: longName }, samplePod({ uid: longName, node: longName }));
  const offline = sampleStatus({ state: "offline", ready: false, reason: "no message for 6 s" });
  fixture.say({ about: "node", node: "pi-6", what: "availability" }, "offline");
  fixture.say({ about: "node", node: "pi-6", what: "status" }, offline);
  fixture.say(
    { about: "attention", id: "offline" },
    { severity: "warning", title: "pi-6 is offline", advice: "Check its power.", node: "pi-6", since: minutesAgo(95) },
  );
  await fixture.create(`/api/v1/namespaces/${namespace}/events`, {
    metadata: { name: "crash" },
    involvedObject: { kind: "Pod", namespace, name, uid },
    type: "Warning",
    reason: "BackOff",
    message: "Back-off restarting failed container",
    count: 4,
    lastTimestamp: `${minutesAgo(1).slice(0, 19)}Z`,
  });
}

export async function fillServices(fixture: FixtureFleet): Promise<void> {
  const services = "/api/v1/namespaces/default/services";
  const name = "home-assistant-with-a-long-name";
  await fixture.create(services, {
    metadata: { name },
    spec: { type: "NodePort", selector: { app: "home" }, ports: [{ port: 8123, nodePort: 30123 }] },
  });
  await fixture.create(services, { metadata: { name: "mosquitto" }, spec: { ports: [{ port: 1883 }] } });
  await fixture.create("/apis/networking.k8s.io/v1/namespaces/default/ingresses", {
    metadata: { name: "home" },
    spec: { defaultBackend: { service: { name, port: { number: 8123 } } } },
  });
}

export function fillMesh(fixture: FixtureFleet): void {
  const boards = ["pi-1", "pi-2", "pi-3", "pi-4", "pi-5"];
  for (const node of boards) {
    const peers = boards
      .filter((other) => other !== node)
      .map((other, index) => ({
        node: other,
        endpoint: `10.0.0.${index}:51820`,
        handshakeAgeSeconds: other === "pi-5" ? 900 : 40,
        receivedBytes: 4e6,
        sentBytes: 7e5,
      }));
    fixture.say({ about: "node", node, what: "mesh" }, { measured: minutesAgo(0), peers });
  }
}

export async function fillBridges(fixture: FixtureFleet): Promise<void> {
  const bridges = "/apis/bramble.io/v1/namespaces/default/mqttbridges";
  const spec = { url: "mqtt://broker.example", send: [{ topic: "sensors/#" }] };
  const created = await fixture.create(bridges, { metadata: { name: "readings" }, spec });
  const flowing = { problems: [], time: minutesAgo(2), backlogMessages: 0, backlogBytes: 0, dropped: {} };
  const failing = { problems: ["Failing"], backlogMessages: 5_210, backlogBytes: 8e5, oldestAgeSeconds: 5_400 };
  const parked = { messages: 12, reason: 'the destination refuses a message on "sensors/door"' };
  const boards = [
    { ...flowing, node: "pi-1", session: { keptSeconds: 3_600, lost: 2, lastLost: minutesAgo(90) } },
    { ...flowing, ...failing, node: "pi-2", lastError: "the broker has refused the password", parked },
  ];
  await fixture.setStatus(`${bridges}/readings`, created, { boards });
}

export async function fillUpgrade(fixture: FixtureFleet): Promise<void> {
  const upgrades = "/apis/bramble.io/v1/upgrades";
  const spec = { version: "1.1.0", list: "{}", signature: "s", policy: "careful" };
  const created = await fixture.create(upgrades, { metadata: { name: "fleet" }, spec });
  const boards = [
    { name: "pi-4", stage: "first", state: "Done", from: "1.0.0" },
    { name: "pi-5", stage: "rest", state: "Switching", from: "1.0.0" },
    { name: "pi-6", stage: "rest", state: "Away" },
    { name: "pi-1", stage: "Voters", state: "Waiting", from: "1.0.0" },
  ];
  await fixture.setStatus(`${upgrades}/fleet`, created, {
    phase: "Running",
    message: "it is the turn of pi-5",
    boards,
  });
}

const overview: Overview = {
  applications: [],
  attention: [],
  claims: [],
  sites: [
    {
      name: "farm",
      alertAfterMs: 3_600_000,
      hasMajority: false,
      boards: [
        { name: "pi-5", isOnline: true, isVoter: false },
        { name: "pi-6", isOnline: false, isVoter: false, reachedBy: "pi-5" },
      ],
      applications: [
        {
          namespace: "default",
          resource: "deployments",
          name: "pump",
          boards: ["pi-5"],
          survives: true,
          failover: "pi-6 takes over",
        },
      ],
    },
    {
      name: "home",
      alertAfterMs: 120_000,
      hasMajority: true,
      boards: ["pi-1", "pi-2", "pi-3"].map((name) => ({ name, isOnline: true, isVoter: true })),
      applications: [],
    },
  ],
};
export const sitesAnswers = { [overviewPath]: overview };
export const noSitesAnswers = { [overviewPath]: { ...overview, sites: [] } };
