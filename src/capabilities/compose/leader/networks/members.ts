/** Finds the Services that put pods on Compose networks. */
import type { Pod } from "#api/kinds/pod.ts";
import type { Service } from "#api/kinds/service.ts";
import { appNameLabel } from "../../contract/annotations.ts";
import { type Membership, readMembership } from "../../contract/networks.ts";

export interface Member extends Membership {
  readonly service: Service;
  readonly namespace: string;
  /** The `app.kubernetes.io/name` of the Service's pods. */
  readonly app: string;
}

export function listMembers(services: Iterable<Service>): readonly Member[] {
  return Array.from(services).flatMap((service) => {
    const membership = readMembership(service.metadata);
    const app = service.spec.selector?.[appNameLabel];
    if (membership === undefined || app === undefined) return [];
    return { ...membership, service, namespace: service.metadata.namespace ?? "", app };
  });
}

/** Whether the member's Service selects the pod. Pods on the board's own network are in no Compose network. */
export function isPodOfMember({ metadata, spec }: Pod, { namespace, app }: Member): boolean {
  return metadata.namespace === namespace && metadata.labels?.[appNameLabel] === app && spec.hostNetwork !== true;
}
