import { describe, expect, it } from "vitest";
import { ApiError } from "#api/api-error.ts";
import type { ApiRequest } from "#api/exchange.ts";
import { autoscalerResource } from "#api/kinds/autoscaling/horizontal-pod-autoscaler.ts";
import { ApiClient } from "#client/api-client.ts";
import { measureMetrics } from "./measure.ts";

const custom = "/apis/custom.metrics.k8s.io";
const external = "/apis/external.metrics.k8s.io";
const preferred = (groupVersion: string) => ({ kind: "APIGroup", preferredVersion: { groupVersion } });
const metricValue = (value: string, name?: string) => ({ describedObject: { name }, metric: { name: "qps" }, value });

/** An API with the metrics of add-ons at `replies`, by path and query. */
function measure(metric: object, replies: Readonly<Record<string, unknown>>) {
  const request = async ({ path, query = {} }: ApiRequest) => {
    const text = new URLSearchParams(query).toString();
    const body = replies[text === "" ? path : `${path}?${text}`];
    if (body !== undefined) return { status: 200, body };
    return { status: 404, body: ApiError.noSuchPath().toStatus() };
  };
  const client = new ApiClient({ request, watch: () => ({ [Symbol.asyncIterator]: () => Promise.reject() }) as never });
  const autoscaler = autoscalerResource.schema.parse({
    apiVersion: "autoscaling/v2",
    kind: "HorizontalPodAutoscaler",
    metadata: { name: "web" },
    spec: { scaleTargetRef: { kind: "Deployment", name: "web" }, maxReplicas: 2, metrics: [metric] },
  });
  const pods = { namespace: "shop", selector: "app=web" };
  return measureMetrics(client, autoscaler, pods, new AbortController().signal);
}

describe("the metrics of add-ons", () => {
  const metric = { name: "qps", selector: { matchLabels: { verb: "GET" } } };
  const target = { type: "AverageValue", averageValue: "1" };

  it("are asked for all pods at once", async () => {
    const path = `${custom}/v1beta2/namespaces/shop/pods/*/qps?metricLabelSelector=verb%3DGET&labelSelector=app%3Dweb`;
    const [reading] = await measure(
      { type: "Pods", pods: { metric, target } },
      {
        [custom]: preferred("custom.metrics.k8s.io/v1beta2"),
        [path]: { items: [metricValue("7", "p0"), metricValue("500m", "p1")] },
      },
    );
    expect(reading?.type === "pods" && Array.from(reading.values, ([name, { milli }]) => [name, milli])).toEqual([
      ["p0", 7000],
      ["p1", 500],
    ]);
  });

  it("are asked of another object by its kind's plural", async () => {
    const networking = "/apis/networking.k8s.io/v1";
    const describedObject = { apiVersion: "networking.k8s.io/v1", kind: "Ingress", name: "front" };
    const reading = await measure(
      { type: "Object", object: { metric: { name: "qps" }, describedObject, target } },
      {
        [custom]: preferred("custom.metrics.k8s.io/v1beta1"),
        [networking]: { resources: [{ name: "ingresses", kind: "Ingress" }] },
        [`${custom}/v1beta1/namespaces/shop/ingresses.networking.k8s.io/front/qps`]: { items: [metricValue("3")] },
      },
    );
    expect(reading).toEqual([{ type: "total", milli: 3000 }]);
  });

  it("are added up where they come from elsewhere", async () => {
    const reading = await measure(
      { type: "External", external: { metric, target } },
      {
        [external]: preferred("external.metrics.k8s.io/v1beta1"),
        [`${external}/v1beta1/namespaces/shop/qps?labelSelector=verb%3DGET`]: {
          items: [metricValue("3"), metricValue("4")],
        },
      },
    );
    expect(reading).toEqual([{ type: "total", milli: 7000 }]);
  });

  it.each(["External", "Pods"])("of type %s are not read from another namespace", async (type) => {
    const source = { metric: { name: "../other/qps" }, target };
    const why = `the name "../other/qps" may not contain '/': correct it in spec.metrics`;
    expect(await measure({ type, [type.toLowerCase()]: source }, {})).toEqual([{ type: "failed", why }]);
  });

  it("are said to be missing where nobody serves them", async () => {
    const why = "the fleet does not serve custom.metrics.k8s.io: install an add-on that does";
    expect(await measure({ type: "Pods", pods: { metric, target } }, {})).toEqual([{ type: "failed", why }]);
  });
});
