/** Says what the next apply of a Compose project does with a change of its service. */
import { useAnswer } from "#dashboard/parts/use-answer.tsx";
import { hrefOf } from "#dashboard/routes.ts";
import type { WorkloadState } from "#dashboard/state/fleet-state.ts";
import { fetchProject } from "./project-section.tsx";

/** Renders nothing for other workloads. For a project from git, the form has a warning of its own. */
export function ChangeNote({ workload }: { readonly workload: WorkloadState }) {
  const { value } = useAnswer((api) => fetchProject(api, workload), workload.uid);
  if (value === undefined) return null;
  const file = value.isKept ? (
    <a href={hrefOf({ view: "apply", edited: value.edited })}>Compose file</a>
  ) : (
    "Compose file"
  );
  return (
    <p class="notice tone-quiet">
      This application comes from a {file}. Its next apply keeps new variables and the values for groups and boards. If
      you change or remove something that the file sets, do so in the file, too: otherwise that apply stops at a changed
      value, and brings a removed one back.
    </p>
  );
}
