import { beforeEach, describe, expect, it } from "vitest";
import { runtimeHandlerAnnotation } from "#api/kinds/node/runtime-class.ts";
import { TestApi } from "#test/support/apiserver/test-api.ts";

const pods = "/api/v1/namespaces/default/pods";
const pod = (spec: object = {}, annotations: object = {}) => ({
  metadata: { name: "web", annotations },
  spec: { containers: [{ name: "c", image: "busybox:1" }], ...spec },
});

describe("a pod's runtime class", () => {
  let test: TestApi;
  beforeEach(async () => {
    test = await TestApi.open();
    await test.send("POST", "/apis/node.k8s.io/v1/runtimeclasses", {
      metadata: { name: "nvidia" },
      handler: "nvidia-runtime",
      overhead: { podFixed: { memory: "64Mi" } },
      scheduling: { nodeSelector: { gpu: "yes" }, tolerations: [{ key: "gpu", operator: "Exists" }] },
    });
  });

  it("gives it the engine's runtime, what that uses, and the boards that have it", async () => {
    const { body, warnings } = await test.send(
      "POST",
      pods,
      pod({ runtimeClassName: "nvidia", nodeSelector: { a: "b" } }),
    );
    expect(warnings).toBeUndefined();
    expect(body.metadata.annotations).toEqual({ [runtimeHandlerAnnotation]: "nvidia-runtime" });
    expect(body.spec).toMatchObject({ overhead: { memory: "64Mi" }, nodeSelector: { a: "b", gpu: "yes" } });
    expect(body.spec.tolerations).toContainEqual({ key: "gpu", operator: "Exists" });
  });

  it.each([
    [{ runtimeClassName: "kata" }, 'pods "web" is forbidden: pod rejected: RuntimeClass "kata" not found'],
    [
      { runtimeClassName: "nvidia", nodeSelector: { gpu: "no" } },
      "conflict: runtimeClass.scheduling.nodeSelector[gpu] = yes; pod.spec.nodeSelector[gpu] = no",
    ],
    [
      { runtimeClassName: "nvidia", overhead: { memory: "1Mi" } },
      "Pod's Overhead doesn't match RuntimeClass's defined Overhead",
    ],
  ])("refuses %j", async (spec, words) => {
    const { status, body } = await test.send("POST", pods, pod(spec));
    expect(status).toBe(403);
    expect(body.message).toContain(words);
  });

  it("alone chooses the runtime", async () => {
    const { body } = await test.send("POST", pods, pod({}, { [runtimeHandlerAnnotation]: "nvidia-runtime", own: "x" }));
    expect(body.metadata.annotations).toEqual({ own: "x" });
  });
});
