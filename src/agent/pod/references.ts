/** Detects whether a change of the slice concerns a pod. */
import type { Pod } from "#api/kinds/pod.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { referencesOf } from "#api/pod-references.ts";
import type { AgentContext } from "../agent-context.ts";

/** A text that changes if and only if the pod or an object that it refers to changes in the slice. */
export function sliceFingerprint(pod: Pod | undefined, context: AgentContext): string {
  if (pod === undefined) return "";
  const slice = context.slice();
  const namespace = pod.metadata.namespace ?? "";
  const versions = [pod.metadata.resourceVersion, slice.node(context.node)?.spec.podCIDR];
  const add = (object: Pick<ApiObject, "metadata"> | undefined) => versions.push(object?.metadata.resourceVersion);
  for (const { kind, name } of referencesOf(pod)) {
    switch (kind) {
      case "ConfigMap":
        add(slice.configMap(namespace, name));
        break;
      case "Secret":
        add(slice.secret(namespace, name));
        break;
      case "PersistentVolumeClaim": {
        const claim = slice.claim(namespace, name);
        add(claim);
        add(slice.persistentVolume(claim?.spec.volumeName ?? ""));
      }
    }
  }
  for (const hooks of context.hooks) versions.push(...(hooks.fingerprint?.(pod, slice) ?? []));
  return versions.join(" ");
}
