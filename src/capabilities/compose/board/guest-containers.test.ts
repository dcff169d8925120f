/** A service in the network of another project's VPN, on a real agent with a simulated engine. */

import { afterEach, beforeEach, expect, it } from "vitest";
import { label } from "#agent/pod/observed-pod.ts";
import { containerOrderAnnotation } from "#api/rules/container-order.ts";
import { apiObject } from "#protocol/board-link.ts";
import { type AgentBench, agentBench } from "#test/support/agent/agent-bench.ts";
import { nodeObject, podObject } from "#test/support/agent/test-board.ts";
import { makeService } from "#test/support/client/objects.ts";
import { passTime } from "#test/support/lib/pass-time.ts";
import { appNameLabel, networkOfAnnotation } from "../contract/annotations.ts";
import { lifecycleAnnotation } from "../contract/lifecycle.ts";
import { networkGrant, networkRequest } from "../contract/networks.ts";
import { networkExtension } from "./network-extension.ts";

let bench: AgentBench;

function putPod(name: string, app: string, annotations = {}): void {
  const metadata = {
    labels: { app, [appNameLabel]: app },
    annotations: { ...lifecycleAnnotation.entry({}), ...annotations },
  };
  bench.board.voter.put(podObject(name, {}, metadata));
}

function putService(name: string, request: object): void {
  const annotations = {
    ...networkRequest.entry({ networks: [], ...request }),
    ...networkGrant.entry({ networks: [], containerIn: "default" }),
  };
  const service = makeService(name, { metadata: { annotations } });
  bench.board.store.keepFleet({ upserts: [apiObject.parse(service)], removes: [] });
}

const findRunning = (pod: string, role = "app") =>
  bench.running().find(({ labels }) => labels[label.pod] === pod && labels[label.role] === role)?.id;

beforeEach(async () => {
  bench = await agentBench();
  bench.board.options = { furtherExtensions: [networkExtension] };
  bench.board.voter.put(nodeObject);
  putService("vpn", { containers: ["vpn"] });
  putService("guest", { networkOf: "vpn" });
  await bench.board.store.writeFleet();
  await bench.board.startAgent();
  bench.board.voter.connect();
  putPod("vpn", "vpn");
  putPod("guest", "guest", { [networkOfAnnotation]: "vpn" });
  await bench.advanceUntil("the guest runs", () => findRunning("guest") !== undefined);
});
afterEach(() => bench.board.remove());

it("does not run while the VPN is stopped", async () => {
  const id = findRunning("guest");
  putPod("vpn", "vpn", containerOrderAnnotation.entry({ action: "stop", serial: "1" }));
  await passTime(bench.clock, 60_000, 5_000);
  expect(findRunning("guest")).toBeUndefined();
  putPod("vpn", "vpn", containerOrderAnnotation.entry({ action: "start", serial: "2" }));
  await bench.advanceUntil("it runs again", () => findRunning("guest") === id);
});

it("joins the network of the VPN's next pod at its first attempt", async () => {
  const former = findRunning("guest");
  bench.board.voter.remove("Pod default/vpn");
  putPod("next", "vpn");
  await bench.advanceUntil("it runs again", () => ![undefined, former].includes(findRunning("guest")));
  expect(bench.engine.specOf(findRunning("guest") ?? "").network).toEqual({ sandbox: findRunning("next", "sandbox") });
  const replaced = bench.running().flatMap(({ labels }) => labels[label.replacedBecause] ?? []);
  expect(replaced).toEqual(["the pod whose network it uses was replaced"]);
});
