import { expect, it } from "vitest";
import { daemonSetResource } from "../kinds/apps/daemon-set.ts";
import { podResource } from "../kinds/pod.ts";
import { parseOrRefuse } from "../parse-object.ts";
import { effectWarnings } from "./effect-warnings.ts";

const container = { name: "a", image: "i" };

function warningsOf(spec: object, annotations: object = {}): readonly string[] {
  const body = { metadata: { name: "x", annotations }, spec: { containers: [container], ...spec } };
  return effectWarnings(podResource, parseOrRefuse(podResource, body));
}

it.each([
  [
    { nodeSelector: { "beta.kubernetes.io/os": "linux" } },
    'spec.nodeSelector[beta.kubernetes.io/os]: deprecated since v1.14; use "kubernetes.io/os" instead',
  ],
  [
    { containers: [{ ...container, resources: { requests: { memory: "128m" } } }] },
    'spec.containers[0].resources.requests[memory]: fractional byte value "128m" is invalid, must be an integer',
  ],
  [
    { containers: [{ ...container, ports: [{ containerPort: 80, hostIP: "10.0.0.1" }] }] },
    "spec.containers[0].ports[0]: hostIP set without hostPort",
  ],
  [{ imagePullSecrets: [{ name: "" }] }, 'spec.imagePullSecrets[0].name: invalid empty name ""'],
  [
    {
      initContainers: [
        {
          ...container,
          name: "b",
          env: [
            { name: "A", value: "1" },
            { name: "A", value: "2" },
          ],
        },
      ],
    },
    'spec.initContainers[0].env[1]: hides previous definition of "A", which may be dropped when using apply',
  ],
])("a pod with %j is warned of", (spec, warning) => {
  expect(warningsOf(spec)).toEqual([warning]);
});

it("a variable may extend its former value, and memory may be given in whole bytes", () => {
  const env = [
    { name: "A", value: "1" },
    { name: "A", value: "$(A)2" },
  ];
  const resources = { limits: { memory: "128M" }, requests: { memory: "64000000000m" } };
  expect(warningsOf({ containers: [{ ...container, env, resources }] })).toEqual([]);
});

it("annotations that fields have replaced are warned of, in pods and in templates", () => {
  const annotations = {
    "seccomp.security.alpha.kubernetes.io/pod": "runtime/default",
    "container.apparmor.security.beta.kubernetes.io/a": "localhost/tight",
  };
  const messages = [
    'annotations[seccomp.security.alpha.kubernetes.io/pod]: non-functional in v1.27+; use the "seccompProfile" field instead',
    'annotations[container.apparmor.security.beta.kubernetes.io/a]: deprecated since v1.30; use the "appArmorProfile" field instead',
  ];
  expect(warningsOf({}, annotations)).toEqual(messages.map((message) => `metadata.${message}`));
  const fields = {
    securityContext: { seccompProfile: { type: "RuntimeDefault" }, appArmorProfile: { type: "Unconfined" } },
  };
  expect(warningsOf(fields, annotations)).toEqual([]);
  const labels = { app: "a" };
  const template = { metadata: { labels, annotations }, spec: { containers: [container] } };
  const set = { metadata: { name: "x" }, spec: { selector: { matchLabels: labels }, template } };
  expect(effectWarnings(daemonSetResource, parseOrRefuse(daemonSetResource, set))).toEqual(
    messages.map((message) => `spec.template.metadata.${message}`),
  );
});

it.each([
  [{ image: "https://example.com/web" }, "leave out the part up to ://"],
  [{ image: "web: 1" }, 'contains " "'],
  [{ image: "web:" }, "is empty"],
  [{ image: "shop/Web:1" }, "lower case"],
  [{ args: ["\u2013verbose"] }, "begins with a dash"],
  [{ env: [{ name: "A", value: "“on”" }] }, "curly quotes"],
  [{ resources: { requests: { memory: "128" } } }, "write 128Mi"],
  [{ resources: { requests: { cpu: "500M" } } }, "millions of CPUs"],
])("warns of the typing mistake in %j", (fields, words) => {
  expect(warningsOf({ containers: [{ ...container, ...fields }] })).toEqual([expect.stringContaining(words)]);
});

it("does not warn of a full name of an image", () => {
  const image = `Registry.example:5000/a_b/web:V1.0-rc@sha256:${"0f".repeat(32)}`;
  expect(warningsOf({ containers: [{ ...container, image }] })).toEqual([]);
});
