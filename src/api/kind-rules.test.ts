import { expect, it } from "vitest";
import { withKindRules } from "./kind-rules.ts";
import { networkPolicyResource } from "./kinds/networking/network-policy.ts";
import { parseOrRefuse } from "./parse-object.ts";
import { kubernetesKinds } from "./resources.ts";
import { required } from "./validation/cause.ts";

it("an older version gets the rules of its kind, and still belongs to the stored version", () => {
  const kinds = withKindRules(kubernetesKinds, [
    { resource: networkPolicyResource, validateSubmitted: ({ apiVersion }) => [required("spec", apiVersion)] },
  ]);
  const older = kinds.findKind("extensions/v1beta1", "NetworkPolicy") ?? expect.unreachable();
  const policy = parseOrRefuse(older, { metadata: { name: "web", namespace: "default" } });
  expect(older.validateSubmitted?.(policy)).toEqual([required("spec", "networking.k8s.io/v1")]);
  expect(older.conversion?.stored).toBe(kinds.findKind("networking.k8s.io/v1", "NetworkPolicy"));
});
