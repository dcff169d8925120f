import type { ApiPlugin } from "#apiserver/api-plugin.ts";
import { clusterRole, readVerbs, rule, writeVerbs } from "#apiserver/authorization/bootstrap/rules.ts";
import { requireSourceRights } from "./require-source-rights.ts";

export const sourcesApiPlugin: ApiPlugin = {
  admission: { authorize: [requireSourceRights] },
  clusterRoles: [
    clusterRole("bramble:manifest-source-reader", [rule(readVerbs, "bramble.io", "manifestsources")], ["view"]),
    clusterRole("bramble:manifest-source-writer", [rule(writeVerbs, "bramble.io", "manifestsources")], ["edit"]),
  ],
};
