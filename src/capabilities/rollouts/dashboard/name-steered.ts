import type { WorkloadState } from "#dashboard/state/fleet-state.ts";

/** The name of a workload, or that of a Project's application: the Project's own may begin with its namespace. */
export function nameSteered({ resource, name, application }: WorkloadState): string {
  return (resource === "projects" && application?.name) || name;
}
