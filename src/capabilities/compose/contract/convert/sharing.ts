/** What the containers of a pod share with others, where its template cannot say so. It goes into the lifecycle annotation. */
import type { PodTemplateSpec } from "#api/kinds/pod-template.ts";
import type { Lifecycle } from "../lifecycle.ts";
import type { Value } from "../value.ts";
import { listCommonVolumes, listWrittenVolumes } from "../written-data.ts";
import { type Conversion, type Fields, omitIfEmpty, toKubernetesName } from "./conversion.ts";
import type { DraftPod } from "./draft-pod.ts";

export function describeSharing(
  pod: DraftPod,
  pods: readonly DraftPod[],
  conversion: Conversion,
): Pick<Lifecycle, "ownProcesses" | "volumesFrom"> {
  return {
    ownProcesses: omitIfEmpty(listOwnProcesses(pod)),
    volumesFrom: omitIfEmpty(pod.services.flatMap((service) => listLoans(service, pod, pods, conversion))),
  };
}

/**
 * For each pod that writes lasting data, lists the services that write there, too. An apply may leave out the services
 * of a profile, so they all count.
 */
export function findWritingPartners(
  fieldsByPod: ReadonlyMap<DraftPod, { readonly containers: readonly Fields[] }>,
  conversion: Conversion,
): ReadonlyMap<DraftPod, string[]> {
  const writers = Array.from(fieldsByPod, ([pod, { containers }]) => {
    const volumes = Array.from(pod.volumes, ([name, source]) => ({ name, ...source }));
    return { pod, template: { spec: { containers, volumes } } as unknown as PodTemplateSpec };
  }).filter(({ template }) => listWrittenVolumes(template).length > 0);
  const { services, inactive } = conversion.project;
  const chosen = services.filter((service) => service.itemsAt("profiles").length > 0).map(({ key }) => key);
  const ofProfiles = [...chosen, ...inactive].map((key) => conversion.nameService(key));
  return new Map(
    writers.map(({ pod, template }) => {
      const sharing = writers.filter((other) => listCommonVolumes(template, other.template).length > 0);
      const names = new Set([...sharing.map((other) => other.pod.name), ...ofProfiles]);
      return [pod, [...names].filter((name) => name !== pod.name).sort()];
    }),
  );
}

/** `init` and `pid: host` become fields of the whole pod. Lists the containers that have asked for neither. */
function listOwnProcesses({ services }: DraftPod): string[] {
  const sharesProcesses = (service: Value) =>
    service.get("init")?.asBoolean() === true || /^(host$|service:)/.test(service.get("pid")?.text() ?? "");
  if (!services.some(sharesProcesses)) return [];
  return services.filter((service) => !sharesProcesses(service)).map(({ key }) => toKubernetesName(key));
}

interface Lender {
  /** The item of the borrower's `volumes_from` that leads to this service. */
  readonly from: Value;
  readonly pod: DraftPod;
  readonly readOnly: true | undefined;
}

function listLoans(service: Value, pod: DraftPod, pods: readonly DraftPod[], conversion: Conversion) {
  return [...findLenders(service, pods)].flatMap(([name, { from, pod: other, readOnly }]) => {
    const obstacle = findObstacle(pod, other);
    if (obstacle === undefined)
      return { container: toKubernetesName(service.key), app: other.name, lender: toKubernetesName(name), readOnly };
    conversion.note(
      from,
      `with ${obstacle}, volumes_from brings the mounts of ${name}, but not the VOLUMEs of its image: list those under its volumes, too`,
    );
    return [];
  });
}

/** Follows `volumes_from` through all services. The nearest ones come first. */
function findLenders(borrower: Value, pods: readonly DraftPod[]): ReadonlyMap<string, Lender> {
  const lenders = new Map<string, Lender>();
  const visit = (service: Value, through: Lender | undefined) => {
    // Of two items with a VOLUME at one path, Docker takes the later one.
    for (const item of service.itemsAt("volumes_from").toReversed()) {
      const [name = "", mode] = item.text().split(":");
      const pod = pods.find(({ services }) => services.some(({ key }) => key === name));
      if (pod === undefined || lenders.has(name)) continue;
      lenders.set(name, { from: through?.from ?? item, pod, readOnly: mode === "ro" || through?.readOnly });
    }
  };
  visit(borrower, undefined);
  for (const [name, lender] of lenders)
    for (const service of lender.pod.services.filter(({ key }) => key === name)) visit(service, lender);
  return lenders;
}

/** Names the setting because of which the lender has no single claim for a VOLUME. */
function findObstacle(borrower: DraftPod, lender: DraftPod): string | undefined {
  if (lender.main.get("deploy", "update_config", "order")?.text() === "start-first") return "`order: start-first`";
  return borrower !== lender && (borrower.isGlobal || lender.isGlobal) ? "`mode: global`" : undefined;
}
