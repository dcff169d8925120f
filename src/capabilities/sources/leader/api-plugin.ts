/** The additions of this capability to the API server. */
import { isOfKind } from "#api/resource.ts";
import type { ApiPlugin } from "#apiserver/api-plugin.ts";
import { clusterRole, readVerbs, rule, writeVerbs } from "#apiserver/authorization/bootstrap/rules.ts";
import { syncAnnotation } from "../contract/annotations.ts";
import { manifestSourceResource } from "../contract/manifest-source.ts";
import { requireSourceRights } from "./require-source-rights.ts";

export const sourcesApiPlugin: ApiPlugin = {
  admission: { authorize: [requireSourceRights] },
  features: [
    { name: "ManifestSources", needs: "ManifestSources", kinds: [manifestSourceResource] },
    {
      name: "exclude patterns",
      needs: "SourceExcludes",
      isUsedBy: (object) => isOfKind(manifestSourceResource, object) && object.spec.exclude !== undefined,
    },
    {
      // An older leader would apply ciphertext, and take the variables for empty.
      name: "decryption and variables from Secrets",
      needs: "SourceSecrets",
      isUsedBy: (object) =>
        isOfKind(manifestSourceResource, object) && (object.spec.decryption ?? object.spec.variablesFrom) !== undefined,
    },
    {
      // An older leader would put the variables' names in the place of their values.
      name: "variables in manifests",
      needs: "SourceVariables",
      isUsedBy: (object) => isOfKind(manifestSourceResource, object) && object.spec.replaceVariables === true,
    },
    {
      name: "checks of a source on request",
      needs: "SourceSyncRequests",
      isUsedBy: (object) =>
        isOfKind(manifestSourceResource, object) && object.metadata.annotations?.[syncAnnotation] !== undefined,
    },
  ],
  clusterRoles: [
    clusterRole("bramble:manifest-source-reader", [rule(readVerbs, "bramble.io", "manifestsources")], ["view"]),
    clusterRole("bramble:manifest-source-writer", [rule(writeVerbs, "bramble.io", "manifestsources")], ["edit"]),
  ],
};
