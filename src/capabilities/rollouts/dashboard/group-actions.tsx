/** The buttons that pin boards and give them a value. Their forms are large, and are loaded when one is pressed. */

import { buildPatchAction } from "#dashboard/link/change-workload.ts";
import { GroupAction } from "#dashboard/parts/group-action.tsx";
import { onDemand } from "#dashboard/parts/on-demand.tsx";
import type { WorkloadState } from "#dashboard/state/fleet-state.ts";
import { nameSteered } from "./name-steered.ts";

const PinForm = onDemand(() => import("./pins/pin-form.tsx").then((code) => code.PinForm));
const UnpinForm = onDemand(() => import("./pins/pin-form.tsx").then((code) => code.UnpinForm));
const GroupValueForm = onDemand(() => import("./values/group-value-form.tsx").then((code) => code.GroupValueForm));

/** The rights depend on the application, so each form asks for them itself. */
export function GroupActions({ boards }: { readonly boards: readonly string[] }) {
  return (
    <>
      <GroupAction label="Pin" verb="Pin" needs={[]} boards={boards}>
        {(props) => <PinForm {...props} />}
      </GroupAction>
      <GroupAction label="Unpin" verb="Unpin" needs={[]} boards={boards}>
        {(props) => <UnpinForm {...props} />}
      </GroupAction>
      <GroupAction label="Value" verb="Give a value to" needs={[]} boards={boards}>
        {(props) => <GroupValueForm {...props} />}
      </GroupAction>
    </>
  );
}

export function BoardPin({ node, workload }: { readonly node: string; readonly workload: WorkloadState }) {
  if (workload.boards === undefined) return null;
  const isPinned = workload.boards?.some((board) => board.node === node && board.pinnedSince !== undefined) === true;
  const verb = isPinned ? "Unpin" : "Pin";
  const Form = isPinned ? UnpinForm : PinForm;
  return (
    <GroupAction
      key={verb}
      label={verb}
      spokenLabel={`${verb} ${nameSteered(workload)}`}
      verb={verb}
      needs={[buildPatchAction(workload)]}
      boards={[node]}
    >
      {(props) => <Form {...props} only={workload} />}
    </GroupAction>
  );
}
