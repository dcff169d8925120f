import { computed } from "@preact/signals";
import { createSiblingTest, nameWorkload } from "#api/rules/applications/application-name.ts";
import { hrefOf, type ObjectPlace } from "../routes.ts";
import { omitDefaultNamespace } from "../state/omit-default-namespace.ts";
import { workloads, workloadsAndProjects } from "../store.ts";

const hasSiblings = computed(() => createSiblingTest(workloads.value.values()));

export function ApplicationLink({ place }: { readonly place: ObjectPlace }) {
  const { namespace, resource, name } = place;
  return <a href={hrefOf({ view: "workload", namespace, resource, name })}>{nameOnPage(place)}</a>;
}

/** The name of a workload's application. */
export function nameOnPage(place: ObjectPlace): string {
  const workload = workloadsAndProjects.value.get(`${place.namespace}/${place.resource}/${place.name}`) ?? place;
  return omitDefaultNamespace(nameWorkload(workload, place.resource !== "projects" && hasSiblings.value(workload)));
}
