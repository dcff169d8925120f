import { appNameLabel } from "../annotations.ts";
import { ComposeError } from "../notes.ts";
import { parseWorkloads } from "../workload-data.ts";
import { toKubernetesName } from "./conversion.ts";
import type { Converted } from "./convert-project.ts";

export interface ServiceChoice {
  readonly names: readonly string[];
  readonly withDependencies: boolean;
}

/** Keeps the objects of the chosen services, and those that belong to no service. Throws `ComposeError`. */
export function keepServices(converted: Converted, { names, withDependencies }: ServiceChoice): Converted {
  const workloads = parseWorkloads(converted.objects.map(({ object }) => object));
  const chosen = new Set<string | undefined>([undefined]);
  for (const name of names) {
    const wanted = toKubernetesName(name);
    const found = workloads.find(({ containers }) => containers.some((container) => container.name === wanted));
    const why = converted.services.includes(wanted) ? "is in a profile: add --profile" : "is not in this file";
    if (found === undefined) throw new ComposeError(converted.at, `the service ${name} ${why}`);
    chosen.add(found.service);
  }
  // The loop also visits the services that it adds.
  for (const service of withDependencies ? chosen : [])
    for (const { app } of workloads.find((each) => each.service === service)?.dependencies ?? []) chosen.add(app);
  const others = workloads.map(({ service }) => service).filter((service) => !chosen.has(service));
  if (others.length === 0) return converted;
  return {
    ...converted,
    objects: converted.objects.filter(({ object }) => chosen.has(object.metadata.labels?.[appNameLabel])),
    selector: `${converted.selector},${appNameLabel} notin (${others.join(",")})`,
  };
}
