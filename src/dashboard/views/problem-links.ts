/** The pages where problems can be solved. */

import type { AddedPage } from "../extension.tsx";
import { nameOnPage } from "../parts/application-link.tsx";
import type { Route } from "../routes.ts";
import type { AttentionState } from "../state/fleet-state.ts";
import { claims, workloads } from "../store.ts";

/** Returns a link to a problem's cause, such as the log of a crashing pod or the events of one that never started. */
export function linkToCause(
  item: AttentionState,
  pages: readonly AddedPage[],
): { readonly to: Route; readonly words: string } | undefined {
  const { node, namespace, kind, name, command } = item;
  if (kind === "Pod" && namespace !== undefined && name !== undefined) {
    const tab = command?.startsWith("bramble logs") === true ? "log" : "events";
    return { to: { view: "pod", namespace, name, tab }, words: `${tab === "log" ? "Log" : "Events"} of ${name}` };
  }
  if (kind === "PersistentVolume") return { to: { view: "added", name: "storage" }, words: "Storage" };
  if (
    kind === "PersistentVolumeClaim" &&
    namespace !== undefined &&
    name !== undefined &&
    claims.value.has(`${namespace}/${name}`)
  )
    return { to: { view: "added", name: "storage", path: [namespace, name] }, words: `Claim ${name}` };
  const page = pages.find((each) => each.kind !== undefined && each.kind === kind);
  if (page?.hasObjectPages && name !== undefined)
    return { to: { view: "added", name: page.name, path: [namespace ?? "-", name] }, words: `${kind} ${name}` };
  if (page !== undefined) return { to: { view: "added", name: page.name }, words: page.words };
  if (kind === "Service" || kind === "Ingress") {
    const view = kind === "Service" ? "services" : "ingresses";
    return { to: { view, filter: `${namespace}/${name}` }, words: `${kind} ${name}` };
  }
  const resource = `${kind?.toLowerCase()}s`;
  if (workloads.value.has(`${namespace}/${resource}/${name}`) && namespace !== undefined && name !== undefined) {
    return {
      to: { view: "workload", namespace, resource, name },
      words: `Application ${nameOnPage({ namespace, resource, name })}`,
    };
  }
  return node === undefined ? undefined : { to: { view: "board", node }, words: `Board ${node}` };
}
