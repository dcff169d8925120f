import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { canonicalJson } from "#lib/canonical-json.ts";
import { hashName } from "#lib/hash-name.ts";
import { type DaemonSet, daemonSetResource } from "../../kinds/apps/daemon-set.ts";
import { parseOrRefuse } from "../../parse-object.ts";
import { templateHash } from "./template-hash.ts";

function daemonSet(resources: object, port: object, more = {}) {
  const containers = [{ name: "a", image: "b:1", resources, ports: [{ containerPort: 80, ...port }] }];
  const template = { metadata: { labels: { app: "a" } }, spec: { hostNetwork: true, containers, ...more } };
  const spec = { selector: { matchLabels: { app: "a" } }, template };
  return parseOrRefuse(daemonSetResource, { metadata: { name: "a", namespace: "default" }, spec });
}

const limits = { memory: "512Mi", cpu: "1" };

it("stays the same for a template that an earlier release stored with the defaults of pods in it", () => {
  const stored = daemonSet(
    { limits, requests: { cpu: "100m", memory: "512Mi" } },
    { hostPort: 80 },
    { enableServiceLinks: true },
  );
  const sentAgain = daemonSet({ limits, requests: { cpu: "100m" } }, {});
  expect(templateHash(sentAgain)).toBe(templateHash(stored));
  // The earlier release's own hash, which its pods are labelled with.
  expect(templateHash(stored)).toBe(hashName(canonicalJson(stored.spec.template)));
});

const fixture = join(import.meta.dirname, "../../../../test/fixtures/stored-daemon-sets.json");

// As release 0.1.0 stored them, with the hashes that their running pods have.
it.each(JSON.parse(readFileSync(fixture, "utf8")) as { hash: string; object: DaemonSet }[])(
  "restarts no pod after an upgrade: $object.metadata.name",
  ({ hash, object }) => {
    expect(templateHash(object)).toBe(hash);
    // Nor when somebody changes a label of the set, which reads it anew.
    const updated = daemonSetResource.prepareForUpdate(parseOrRefuse(daemonSetResource, object), object);
    expect(updated).toEqual(object);
    expect(templateHash(updated)).toBe(hash);
  },
);

it("changes with a request that is not the limit", () => {
  expect(templateHash(daemonSet({ limits, requests: { memory: "1Mi" } }, {}))).not.toBe(
    templateHash(daemonSet({ limits }, {})),
  );
});
