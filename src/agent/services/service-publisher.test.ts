import { describe, expect, it } from "vitest";
import type { Pod } from "#api/kinds/pod.ts";
import type { PodStatus } from "#api/kinds/pod-status.ts";
import type { BoardServiceChange } from "#api/services/board-service.ts";
import { makePod, makeService, readyConditions } from "#test/support/client/objects.ts";
import { ServicePublisher } from "./service-publisher.ts";

const pod = makePod("web", { metadata: { uid: "uid-web" } });
const running: PodStatus = { ...pod.status, phase: "Running", podIP: "10.42.1.2", conditions: [...readyConditions] };

function start() {
  const told: BoardServiceChange[] = [];
  const teller = new ServicePublisher("b1", (change) => told.push(change));
  const wants = (...pods: readonly Pod[]) =>
    teller.podsWanted(new Map(pods.map((each) => [each.metadata.uid ?? "", each])));
  return { told, teller, wants };
}

describe("ServicePublisher", () => {
  it("says nothing until every pod has been looked at, as the rules of an earlier process still hold", () => {
    const { told, teller, wants } = start();
    wants(pod);
    teller.engineWasRead();
    expect(told).toEqual([]);
    teller.podSeen("uid-web", running);
    expect(told).toEqual([{ upserts: [], removes: [] }]);
    teller.podSeen("uid-web", { ...running, conditions: [] });
    expect(told).toHaveLength(1);
  });

  it("says nothing after a restart until the fleet was heard, as its disk may know endpoints that are gone", () => {
    const { told, teller } = start();
    teller.engineWasRead({ isFleetDue: true });
    expect(told).toEqual([]);
    teller.fleetIsCurrent();
    expect(told).toHaveLength(1);
  });

  it("lets a pod wait for its clients if only this board leads to it, and the fleet names no endpoint", () => {
    const { teller, wants } = start();
    const { metadata, ...service } = makeService("web", { spec: { internalTrafficPolicy: "Local" } });
    teller.fleetChanged({ upserts: [{ ...service, metadata: { ...metadata, resourceVersion: "1" } }], removes: [] });
    wants({ ...pod, metadata: { ...pod.metadata, labels: { app: "web" } } });
    teller.podSeen("uid-web", running);
    expect(teller.leavesServices("uid-web")).toBeInstanceOf(Promise);
  });

  it("tells when a pod has left its Services: once the fleet calls it terminating", async () => {
    const { teller, wants } = start();
    const web = { ...pod, metadata: { ...pod.metadata, labels: { app: "web" } } };
    const slice = (resourceVersion: string, isTerminating: boolean) => ({
      apiVersion: "discovery.k8s.io/v1",
      kind: "EndpointSlice",
      metadata: {
        name: "web-1",
        namespace: "default",
        labels: { "kubernetes.io/service-name": "web" },
        resourceVersion,
      },
      addressType: "IPv4",
      ports: [{ name: "", port: 8080 }],
      endpoints: [
        {
          addresses: ["10.42.1.2"],
          conditions: { ready: !isTerminating, serving: true, terminating: isTerminating },
          nodeName: "b1",
        },
      ],
    });
    wants(web);
    teller.podSeen("uid-web", running);
    expect(teller.leavesServices("uid-web")).toBeUndefined();

    const service = { ...makeService("web"), metadata: { name: "web", namespace: "default", resourceVersion: "1" } };
    teller.fleetChanged({ upserts: [service, slice("2", false)], removes: [] });
    let hasLeft = false;
    void teller.leavesServices("uid-web")?.then(() => {
      hasLeft = true;
    });
    teller.fleetChanged({ upserts: [slice("3", false)], removes: [] });
    await new Promise(setImmediate);
    expect(hasLeft).toBe(false);
    teller.fleetChanged({ upserts: [slice("4", true)], removes: [] });
    await new Promise(setImmediate);
    expect(hasLeft).toBe(true);
  });
});
