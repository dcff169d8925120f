import { describe, expect, it } from "vitest";
import { choosePods } from "./choose-pods.ts";
import { parseStaticPods } from "./manifest-pods.ts";

const place = { node: "b1", type: "file" } as const;
const spec = { containers: [{ name: "main", image: "i" }] };
const pod = (name: string, more: object = {}) => ({ apiVersion: "v1", kind: "Pod", metadata: { name }, spec, ...more });

describe("the pods of a manifest", () => {
  it("are bound to the board, whose name they carry", () => {
    const [first, second, ...others] = parseStaticPods([pod("a"), null, { kind: "List", items: [pod("b")] }], place);
    expect(first).toMatchObject({ metadata: { name: "a-b1", namespace: "default" }, spec: { nodeName: "b1" } });
    expect(second?.metadata.name).toBe("b-b1");
    expect(others).toEqual([]);
  });

  it("have the same uid until their text changes", () => {
    const uidOf = (document: object) => parseStaticPods([document], place)[0]?.metadata.uid;
    expect(uidOf(pod("a"))).toMatch(/^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/);
    expect(uidOf(pod("a"))).toBe(uidOf({ ...pod("a") }));
    expect(uidOf(pod("a"))).not.toBe(uidOf(pod("a", { spec: { ...spec, hostNetwork: true } })));
  });

  it.each([
    ["text", "hello", "it is not an object"],
    ["another kind", { ...pod("a"), kind: "Deployment" }, "it describes a Deployment"],
    ["no kind", { metadata: { name: "a" } }, "its kind is missing"],
    ["no name", pod(""), "metadata.name is missing"],
    ["no container", pod("a", { spec: {} }), "spec.containers"],
    ["a name that no pod can have", pod("A_B"), "metadata.name"],
    ["an account", pod("a", { spec: { ...spec, serviceAccountName: "robot" } }), "remove it"],
    [
      "a Secret",
      pod("a", { spec: { ...spec, volumes: [{ name: "v", secret: { secretName: "s" } }] } }),
      "it uses the Secret s",
    ],
  ])("are refused for %s", (_, document, reason) => {
    expect(() => parseStaticPods([document], place)).toThrow(reason);
    expect(() => parseStaticPods([pod("fine"), document], place)).toThrow(`document 2: `);
  });
});

describe("pods of the same name", () => {
  it("do not replace the one that runs", () => {
    const manifest = (path: string, image: string) => ({
      path,
      pods: parseStaticPods([pod("a", { spec: { containers: [{ name: "main", image }] } })], place),
    });
    const before = choosePods([manifest("b.yaml", "old")], new Map());
    const { pods, problems } = choosePods([manifest("a.yaml", "new"), manifest("b.yaml", "old")], before.owners);
    expect([...pods.keys()]).toEqual([...before.pods.keys()]);
    expect([...problems]).toEqual([
      ["a.yaml", "another pod, in b.yaml, has the name default/a-b1: change metadata.name"],
    ]);
  });
});
