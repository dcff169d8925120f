/** The rules that volumes add to claims. */
import { expect, it } from "vitest";
import { withKindRules } from "#api/kind-rules.ts";
import { parseOrRefuse } from "#api/parse-object.ts";
import { kubernetesKinds } from "#api/resources.ts";
import { volumesApiPlugin } from "./api-plugin.ts";

const kinds = withKindRules(kubernetesKinds, volumesApiPlugin.kindRules ?? []);
const persistentVolumeClaimResource = kinds.findKind("v1", "PersistentVolumeClaim") ?? expect.unreachable();

const claimWith = (annotations: Record<string, string>) =>
  parseOrRefuse(persistentVolumeClaimResource, {
    metadata: { name: "data", namespace: "default", annotations },
    spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } },
  });

it.each([
  ["copies", "yes", 'from "0" to "5"'],
  ["copies", "6", 'from "0" to "5"'],
  ["copy-interval", "300", "such as 5m"],
  ["copy-interval", "1s", "from 10s to 7d"],
  ["promote-after", "true", 'or "never"'],
  ["copy-boards", "b1 b2", "commas"],
  ["copy-empty", "1", '"true" or "false"'],
])("bramble.io/%s: %j is refused", (key, text, rule) => {
  expect(persistentVolumeClaimResource.validateSubmitted?.(claimWith({ [`bramble.io/${key}`]: text }))).toMatchObject([
    { field: `metadata.annotations[bramble.io/${key}]`, message: expect.stringContaining(rule) },
  ]);
});

it("a claim with a time for the trash is told that only its class has one", () => {
  const claim = claimWith({});
  const metadata = { ...claim.metadata, annotations: { "bramble.io/trash-time": "30d" } };
  expect(persistentVolumeClaimResource.warnings?.(claim)).toEqual([]);
  expect(persistentVolumeClaimResource.warnings?.({ ...claim, metadata })).toEqual([
    expect.stringContaining("StorageClass"),
  ]);
});
