import { afterEach, describe, expect, it } from "vitest";
import { deploymentResource } from "#api/kinds/apps/deployment.ts";
import { autoscalerResource } from "#api/kinds/autoscaling/horizontal-pod-autoscaler.ts";
import { eventResource } from "#api/kinds/event.ts";
import { PodLoad } from "#test/support/boards/pod-load.ts";
import { SmallFleet } from "#test/support/boards/small-fleet.ts";
import { makeDeployment } from "#test/support/client/objects.ts";

const web = { namespace: "default", name: "web" };
const scaleTargetRef = { apiVersion: "apps/v1", kind: "Deployment", name: "web" };
const cpu = { type: "Resource", resource: { name: "cpu", target: { type: "Utilization", averageUtilization: 30 } } };

describe("an autoscaler on three boards", () => {
  let fleet: SmallFleet;
  let load: PodLoad;
  afterEach(() => fleet.stop());

  async function startWith(replicas: number): Promise<void> {
    load = new PodLoad();
    fleet = await SmallFleet.start(["b1", "b2", "b3"], load);
    const containers = [{ name: "main", image: "hello:1", resources: { requests: { cpu: "100m" } } }];
    const template = { metadata: { labels: { app: "web" } }, spec: { containers } };
    await fleet.client.create(deploymentResource, {
      ...makeDeployment("web", { spec: { replicas, template } }),
      metadata: web,
    });
    await replicasAre(replicas);
  }
  async function autoscale(name: string, spec: object = {}): Promise<void> {
    const body = { apiVersion: "autoscaling/v2", kind: "HorizontalPodAutoscaler", metadata: { ...web, name } };
    const whole = { ...body, spec: { scaleTargetRef, maxReplicas: 5, metrics: [cpu], ...spec } };
    await fleet.client.create(autoscalerResource, autoscalerResource.schema.parse(whole));
  }
  const replicasAre = (count: number) =>
    fleet.until(`${count} replicas`, async () => {
      const { status } = await fleet.client.get(deploymentResource, web);
      return status.replicas === count && status.availableReplicas === count;
    });
  const reasonOf = async (name: string, type: string) => {
    const { status } = await fleet.client.get(autoscalerResource, { ...web, name });
    return status.conditions?.find((condition) => condition.type === type)?.reason;
  };
  const reasons = async () => (await fleet.client.list(eventResource)).items.map(({ reason }) => reason);

  it("gives a loaded Deployment more pods at once, and takes them away when it has been calm for five minutes", async () => {
    await startWith(1);
    load.cpuNanoCores.set("web-", 120_000_000);
    await autoscale("web");
    await replicasAre(4);
    const { status } = await fleet.client.get(autoscalerResource, web);
    expect(status).toMatchObject({ desiredReplicas: 4, conditions: expect.arrayContaining([expect.anything()]) });
    expect(await reasons()).toContain("SuccessfulRescale");
    load.cpuNanoCores.clear();
    await fleet.pass(240_000);
    expect((await fleet.client.get(deploymentResource, web)).spec.replicas).toBe(4);
    expect(await reasonOf("web", "AbleToScale")).toBe("ScaleDownStabilized");
    await replicasAre(1);
  });

  it("finds a target that it names in a removed API version", async () => {
    await startWith(1);
    load.cpuNanoCores.set("web-", 60_000_000);
    await autoscale("web", { scaleTargetRef: { ...scaleTargetRef, apiVersion: "apps/v1beta1" }, maxReplicas: 2 });
    await replicasAre(2);
  });

  it("writes nothing while nothing changes, and measures nothing where there is no autoscaler", async () => {
    await startWith(2);
    await fleet.pass(60_000);
    expect(load.asked).toEqual([]);
    load.cpuNanoCores.set("web-", 60_000_000);
    await autoscale("web");
    await fleet.pass(60_000);
    const before = fleet.test.store.transactions;
    load.cpuNanoCores.set("web-", 62_000_000);
    const asked = load.asked.length;
    await fleet.pass(60_000);
    expect(fleet.test.store.transactions).toBe(before);
    expect(load.asked.length - asked).toBeGreaterThanOrEqual(4);
    expect(new Set(load.asked).size).toBeLessThan(3);
  });

  it("says what is wrong with its target, and with another autoscaler on it", async () => {
    await startWith(2);
    await autoscale("lost", { scaleTargetRef: { ...scaleTargetRef, name: "none" } });
    await autoscale("unscalable", { scaleTargetRef: { ...scaleTargetRef, kind: "DaemonSet" } });
    await autoscale("one");
    await autoscale("other");
    await fleet.pass(20_000);
    expect(await reasonOf("lost", "AbleToScale")).toBe("FailedGetScale");
    const { items } = await fleet.client.list(eventResource);
    const messages = items.filter(({ reason }) => reason === "FailedGetScale").map(({ message }) => message);
    expect(messages.sort()).toEqual([
      "daemonsets.apps does not implement the scale subresource; autoscale a kind that has one, such as a Deployment",
      'deployments.apps "none" not found; create it, or change spec.scaleTargetRef',
    ]);
    expect(await reasonOf("one", "ScalingActive")).toBe("AmbiguousSelector");
    expect(await reasonOf("other", "ScalingActive")).toBe("AmbiguousSelector");
    await fleet.client.delete(autoscalerResource, { ...web, name: "other" });
    await fleet.pass(20_000);
    expect(await reasonOf("one", "ScalingActive")).toBe("ValidMetricFound");
  });
});
