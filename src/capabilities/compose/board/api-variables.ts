/** Keeps the variables `KUBERNETES_*` from Compose services: programs such as Portainer take them as a sign to use that API. */
import type { ContainerAdditions } from "../../../agent/pod/container-spec.ts";
import { serviceVariables } from "../../../agent/pod/service-environment.ts";
import type { Container } from "../../../api/kinds/container.ts";
import type { Pod } from "../../../api/kinds/pod.ts";
import { lifecycleAnnotation } from "../contract/lifecycle.ts";

/** A pod with a token for the API keeps the variables, and so does a container that sets them itself. */
export function hideApiVariables(pod: Pod, container: Container, additions: ContainerAdditions): ContainerAdditions {
  const isOfCompose = pod.metadata.annotations?.[lifecycleAnnotation.key] !== undefined;
  if (!isOfCompose || pod.spec.automountServiceAccountToken !== false) return additions;
  const hidden = serviceVariables(pod, [])
    .map(([name]) => name)
    .filter((name) => !container.env?.some((own) => own.name === name));
  return {
    ...additions,
    changeSpec(spec) {
      const env = spec.env.filter((entry) => !hidden.some((name) => entry.startsWith(`${name}=`)));
      return additions.changeSpec?.({ ...spec, env }) ?? { ...spec, env };
    },
  };
}
