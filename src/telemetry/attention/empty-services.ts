/** Services whose selector matches nothing, usually by a typing error. Pure. */
import type { Pod } from "#api/kinds/pod.ts";
import { isPodFinished } from "#api/kinds/pod-state.ts";
import type { Service } from "#api/kinds/service.ts";
import { parseTime } from "#api/meta/time.ts";
import { labelsText } from "#api/printing.ts";
import { type Application, serviceSelectsLabels } from "../verdicts/application.ts";
import type { Trouble } from "./trouble.ts";

type Labels = Application["podLabels"];

/** How long a new Service may have no pods, because a manifest may create it before its workload. */
const graceMs = 10_000;

/**
 * Finds Services that select no pod and no workload. A workload without pods is stopped, or reports its own problem.
 * `fromMs` is the time from which the problem counts.
 */
export function emptyServices(
  services: readonly Service[],
  pods: readonly Pod[],
  applications: readonly Application[],
): { readonly trouble: Trouble; readonly fromMs: number }[] {
  const byLabel = new Map<string, Labels[]>();
  const add = (namespace: string | undefined, labels: Labels = {}) => {
    for (const [key, value] of Object.entries(labels)) {
      const known = byLabel.get(`${namespace} ${key}=${value}`);
      if (known === undefined) byLabel.set(`${namespace} ${key}=${value}`, [labels]);
      else known.push(labels);
    }
  };
  const isMatched = (service: Service) => {
    const [[key, value] = []] = Object.entries(service.spec.selector ?? {});
    if (key === undefined || service.spec.type === "ExternalName") return true;
    return byLabel
      .get(`${service.metadata.namespace} ${key}=${value}`)
      ?.some((labels) => serviceSelectsLabels(service, labels));
  };
  for (const { namespace, podLabels } of applications) add(namespace, podLabels);
  const open = services.filter((service) => !isMatched(service));
  if (open.length === 0) return [];
  for (const pod of pods) if (!isPodFinished(pod)) add(pod.metadata.namespace, pod.metadata.labels);
  return open
    .filter((service) => !isMatched(service))
    .map((service) => ({
      trouble: emptyServiceTrouble(service),
      fromMs: (parseTime(service.metadata.creationTimestamp ?? "") ?? 0) + graceMs,
    }));
}

function emptyServiceTrouble({ metadata: { namespace = "", name }, spec }: Service): Trouble {
  const command = `bramble get pods -n ${namespace} --show-labels`;
  return {
    severity: "warning",
    title: `The Service ${namespace}/${name} has no pods`,
    advice: `No pod has the labels ${labelsText(spec.selector)}. Correct its selector, or delete it. See the pods' labels: ${command}`,
    command,
    namespace,
    kind: "Service",
    name,
  };
}
