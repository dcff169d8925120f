import { describe, expect, it } from "vitest";
import { deploymentResource } from "#api/kinds/apps/deployment.ts";
import { namespaceResource } from "#api/kinds/namespace.ts";
import { podResource } from "#api/kinds/pod.ts";
import type { AnyResource } from "#api/resource.ts";
import { builtInKinds } from "#daemon/lists/kinds.ts";
import { type AskedResource, matchedVersion, ruleMatches } from "./match-rule.ts";

const pods = {
  operations: ["CREATE"],
  apiGroups: [""],
  apiVersions: ["v1"],
  resources: ["pods"],
  scope: "*" as const,
};
const createPod: AskedResource = { operation: "CREATE", resource: podResource, subresource: "" };

describe("a rule", () => {
  it.each<[string, object, Partial<AskedResource>, boolean]>([
    ["names a request", {}, {}, true],
    ["names an operation", {}, { operation: "DELETE" }, false],
    ["may be for all operations", { operations: ["*"] }, { operation: "CONNECT" }, true],
    ["names no subresource by its resource", {}, { subresource: "status" }, false],
    ["may name a subresource", { resources: ["pods/status"] }, { subresource: "status" }, true],
    ["for all resources is for no subresource", { resources: ["*"] }, { subresource: "status" }, false],
    ["may be for every subresource", { resources: ["pods/*"] }, { subresource: "exec" }, true],
    ["for every subresource is for the resource, too", { resources: ["pods/*"] }, {}, true],
    ["may be for one subresource of all", { resources: ["*/scale"] }, { subresource: "scale" }, true],
    ["may be for namespaced objects", { scope: "Namespaced" }, {}, true],
    ["may be for others", { scope: "Cluster" }, {}, false],
    [
      "finds namespaces in no namespace",
      { resources: ["*"], scope: "Cluster" },
      { resource: namespaceResource as AnyResource },
      true,
    ],
  ])("%s", (_, rule, asked, expected) => {
    expect(ruleMatches({ ...pods, ...rule }, { ...createPod, ...asked })).toBe(expected);
  });

  it("names other versions of the same kind, unless only exact matches count", () => {
    const old = builtInKinds.find("extensions", "v1beta1", "deployments") as AnyResource;
    const asked = { ...createPod, resource: old };
    const rules = [{ ...pods, apiGroups: ["apps"], resources: ["deployments"] }];
    const versions: readonly AnyResource[] = [deploymentResource as AnyResource, old];
    expect(matchedVersion({ rules, matchPolicy: "Equivalent" }, asked, versions)).toBe(deploymentResource);
    expect(matchedVersion({ rules, matchPolicy: "Exact" }, asked, versions)).toBeUndefined();
  });
});
