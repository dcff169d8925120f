/** The Services that bear the name and the ports of a Compose service. */
import { composeProjectLabel } from "../rules/applications/application-ref.ts";

interface LabelledService {
  readonly metadata: { readonly labels?: Readonly<Record<string, string>> | undefined };
  readonly spec: {
    readonly type?: string | undefined;
    readonly clusterIP?: string | undefined;
    readonly ports?: readonly unknown[] | undefined;
  };
}

/**
 * Whether an Ingress may name any port of the Service's pods, as other containers may. Other headless Services without
 * ports stay closed, as in Kubernetes.
 */
export function isComposeName({ metadata, spec }: LabelledService): boolean {
  const isBare = spec.clusterIP === "None" && (spec.ports ?? []).length === 0;
  return isBare && metadata.labels?.[composeProjectLabel] !== undefined;
}

/** Whether the Service carries a Compose service's `ports`, which answer at all addresses of a board, as with Docker. */
export function hasComposePorts({ metadata, spec }: LabelledService): boolean {
  return spec.type === "LoadBalancer" && metadata.labels?.[composeProjectLabel] !== undefined;
}
