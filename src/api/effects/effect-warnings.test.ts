import { describe, expect, it } from "vitest";
import { daemonSetResource } from "../kinds/apps/daemon-set.ts";
import { podResource } from "../kinds/pod.ts";
import { parseOrRefuse } from "../parse-object.ts";
import { effectWarnings } from "./effect-warnings.ts";

const container = { name: "a", image: "i" };
const selector = { matchLabels: { app: "a" } };

function warningsOfPod(spec: object, ofContainer: object = {}): readonly string[] {
  const body = { metadata: { name: "x" }, spec: { containers: [{ ...container, ...ofContainer }], ...spec } };
  return effectWarnings(podResource, parseOrRefuse(podResource, body));
}

describe("an object is warned of", () => {
  it.each([
    ["spec.hostUsers", { hostUsers: false }, {}],
    [
      "spec.volumes[1].glusterfs",
      { volumes: [{ name: "a" }, { name: "b", glusterfs: { endpoints: "e", path: "/" } }] },
      {},
    ],
    [
      "spec.securityContext.sysctls",
      {
        securityContext: {
          sysctls: [
            { name: "net.ipv4.ip_forward", value: "1" },
            { name: "vm.swappiness", value: "1" },
          ],
        },
      },
      {},
    ],
    ["spec.containers[0].securityContext.seLinuxOptions", {}, { securityContext: { seLinuxOptions: { level: "s0" } } }],
  ])("%s, once and with what happens instead", (path, spec, ofContainer) => {
    const [warning = "", ...more] = warningsOfPod(spec, ofContainer);
    expect(warning.startsWith(`${path} has no effect yet: `), warning).toBe(true);
    expect(more).toEqual([]);
  });

  it.each([
    ["users of the board's own", { hostUsers: true }, {}],
    ["kernel parameters of its own", { securityContext: { sysctls: [{ name: "kernel.sem", value: "1" }] } }, {}],
    ["a port of the board", {}, { ports: [{ containerPort: 80, hostPort: 80 }] }],
    ["directories with a limit", { volumes: [{ name: "a", emptyDir: { sizeLimit: "1Mi" } }] }, {}],
    [
      "what the scheduler counts",
      {},
      { resources: { limits: { cpu: "1", "ephemeral-storage": "1Gi" }, requests: { "ephemeral-storage": "1Gi" } } },
    ],
    [
      "rules about other pods",
      {
        affinity: {
          podAntiAffinity: {
            requiredDuringSchedulingIgnoredDuringExecution: [{ topologyKey: "a", labelSelector: {} }],
          },
        },
      },
      {},
    ],
  ])("nothing for %s", (_, spec, ofContainer) => {
    expect(warningsOfPod(spec, ofContainer)).toEqual([]);
  });

  it("a field of several containers once, and fields in templates by their whole path", () => {
    const containers = ["a", "b"].map((name) => ({
      ...container,
      name,
      securityContext: { seLinuxOptions: { level: "s0" } },
    }));
    const template = { metadata: { labels: selector.matchLabels }, spec: { containers } };
    const set = parseOrRefuse(daemonSetResource, { metadata: { name: "x" }, spec: { selector, template } });
    expect(effectWarnings(daemonSetResource, set)).toEqual([
      "spec.template.spec.containers[0].securityContext.seLinuxOptions has no effect yet: boards run without SELinux",
    ]);
  });
});
