/** Gives a variable of an application one value on the ticked boards. */
import { listContainers } from "#api/rules/template-containers.ts";
import { isChangeable } from "#dashboard/link/change-workload.ts";
import type { KubeApi } from "#dashboard/link/kube-api.ts";
import { ChangeForm } from "#dashboard/parts/form/change-form.tsx";
import { useDraft } from "#dashboard/parts/form/use-draft.ts";
import type { GroupFormProps } from "#dashboard/parts/group-action.tsx";
import { Answered, useAnswer } from "#dashboard/parts/use-answer.tsx";
import type { WorkloadState } from "#dashboard/state/fleet-state.ts";
import { formatCount } from "#dashboard/state/format-values.ts";
import { boards as knownBoards, pods, workloads } from "#dashboard/store.ts";
import { type Application, listVariableRows } from "../../contract/variables/list-variables.ts";
import { WorkloadChoice } from "../workload-choice.tsx";
import { planGroupValue, selectByName } from "./plan-group-value.ts";
import { explainDraft } from "./value-card.tsx";
import { closedDraft, readDraft, type ValueDraft } from "./value-draft.ts";
import { ValueFields } from "./value-fields.tsx";
import { explainVariable, readApplication, readPlanInput } from "./variable-change.tsx";

export function GroupValueForm(props: GroupFormProps) {
  const ticked = new Set(props.boards);
  const owners = new Set(
    Array.from(pods.value.values())
      .filter(({ node = "" }) => ticked.has(node))
      .map(({ namespace, owner }) => `${namespace}/${owner?.resource}/${owner?.name}`),
  );
  const offered = [...workloads.value.values()].filter(
    (each) => isChangeable(each) && (owners.has(each.key) || each.boards?.some(({ node }) => ticked.has(node))),
  );
  return (
    <WorkloadChoice offered={offered} nothing="These boards run no application." onClose={props.onClose}>
      {(workload) => <ReadForm key={workload.key} {...props} workload={workload} />}
    </WorkloadChoice>
  );
}

type FormProps = GroupFormProps & { readonly workload: WorkloadState };

function ReadForm(props: FormProps) {
  const answer = useAnswer((api) => readApplication(api, props.workload), "");
  return <Answered answer={answer}>{(application) => <Form {...props} application={application} />}</Answered>;
}

function Form({ boards, onClose, workload, application }: FormProps & { readonly application: Application }) {
  const containers = listContainers(application.object["spec"]).map(({ name }) => name);
  const initial: ValueDraft = { ...closedDraft, mode: "add", container: containers[0] ?? "" };
  const draft = useDraft(`group value ${workload.uid}`, initial);
  const input = { ...draft.value, reach: selectByName(boards) };
  const { needs, effects } = explainDraft(input, (edit) => explainVariable(workload, application, edit, undefined));
  const plan = async (api: KubeApi) => {
    const labelled = boards.map((name) => ({ name, labels: knownBoards.peek().get(name)?.status?.labels }));
    return planGroupValue(await readPlanInput(api, workload, readDraft(input)), labelled);
  };
  return (
    <ChangeForm
      verb="Save"
      needs={needs}
      draft={draft}
      plan={plan}
      done={`${draft.value.name.trim()} is saved for ${formatCount(boards.length, "board")}.`}
      then={onClose}
      onCancel={onClose}
    >
      <ValueFields draft={draft} rows={listVariableRows(application)} containers={containers} takesVariants={false} />
      {effects}
    </ChangeForm>
  );
}
