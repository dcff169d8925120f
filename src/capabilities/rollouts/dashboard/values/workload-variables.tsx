/** The variables of an application for all boards, groups and single boards, wherever they are stored. */

import { useSignal } from "@preact/signals";
import { useMemo } from "preact/hooks";
import { listContainers } from "#api/rules/template-containers.ts";
import type { SendRequest } from "#api/send-request.ts";
import { buildPatchAction, isChangeable } from "#dashboard/link/change-workload.ts";
import { useIsAllowed } from "#dashboard/parts/actions.tsx";
import { Answered, useAnswer } from "#dashboard/parts/use-answer.tsx";
import type { WorkloadState } from "#dashboard/state/fleet-state.ts";
import { ownedPods } from "#dashboard/state/workload-progress.ts";
import { boards, hidden, podsByName } from "#dashboard/store.ts";
import { listVariantProblems } from "../../contract/values/family.ts";
import { formatValuesRef } from "../../contract/values/stamped-copies.ts";
import type { Board } from "../../contract/values/variant.ts";
import { listVariableReferences, listVariableRows } from "../../contract/variables/list-variables.ts";
import { planVariable } from "../../contract/variables/plan-variable.ts";
import { readVariableLags } from "../../contract/variables/read-lags.ts";
import { ValueCard } from "./value-card.tsx";
import { identifyValues, useLags } from "./value-lags.tsx";
import { explainVariable, readApplication, readPlanInput, type StoredApplication } from "./variable-change.tsx";

const everyMs = 10_000;

export function WorkloadVariables({ workload }: { readonly workload: WorkloadState }) {
  return isChangeable(workload) ? <Variables workload={workload} /> : null;
}

function Variables({ workload }: { readonly workload: WorkloadState }) {
  const changes = useSignal(0);
  const key = `${changes.value} ${workload.updated === 0} ${workload.complete}`;
  const answer = useAnswer((api) => readApplication(api, workload), key, everyMs);
  return (
    <Answered answer={answer}>
      {(application) => (
        <VariableCard workload={workload} application={application} onChanged={() => (changes.value += 1)} />
      )}
    </Answered>
  );
}

interface VariableCardProps {
  readonly workload: WorkloadState;
  readonly application: StoredApplication;
  readonly onChanged: () => void;
}

function VariableCard({ workload, application, onChanged }: VariableCardProps) {
  const { namespace } = workload;
  const { object } = application;
  // With 200 variants this is too slow to repeat for every message of a board. New labels count at the next reading.
  const problems = useMemo(() => listProblems(application), [application, boards.value.size]);
  const rows = useMemo(() => listVariableRows(application), [application]);
  const hasVariants = application.families.values().some(({ variants }) => variants.length > 0);
  const read = (send: SendRequest) => readVariableLags(send, application);
  const { notices } = useLags(hasVariants ? read : undefined, identifyValues(application.families.values()));
  const mayPatch = {
    workload: useIsAllowed(buildPatchAction(workload)),
    configmaps: useIsAllowed(buildPatchAction({ namespace, resource: "configmaps" })),
    secrets: useIsAllowed(buildPatchAction({ namespace, resource: "secrets" })),
  };
  const containers = listContainers(object["spec"]).map(({ name }) => name);
  return (
    <ValueCard
      id={workload.uid}
      noun="variable"
      rows={rows}
      containers={containers}
      takesVariants
      newValue={mayPatch.workload ? { container: containers[0] ?? "" } : undefined}
      mayChange={({ from }) => mayPatch[from?.resource ?? "workload"] === true}
      explain={(edit) => explainVariable(workload, application, edit, listBoardsWithPods(workload))}
      plan={async (api, edit) => planVariable(await readPlanInput(api, workload, edit))}
      onChanged={onChanged}
    >
      {notices}
      {problems.map((problem) => (
        <p key={problem} class="notice tone-warning">
          {problem}
        </p>
      ))}
    </ValueCard>
  );
}

function listBoardsWithPods(workload: WorkloadState): readonly Board[] | undefined {
  if (hidden.value.has("pods") || hidden.value.has("nodes")) return undefined;
  const names = new Set(ownedPods(podsByName.value, workload).flatMap(({ node }) => node ?? []));
  return Array.from(names, (name) => ({ name, labels: boards.value.get(name)?.status?.labels }));
}

function listProblems({ object, families }: StoredApplication): readonly string[] {
  const known = Array.from(boards.value.values(), ({ node, status }) => ({ name: node, labels: status?.labels }));
  return listVariableReferences(object).flatMap((ref) => {
    const family = families.get(formatValuesRef(ref));
    const subject = `the ${ref.kind} ${ref.name}`;
    if (family === undefined) return `Your roles do not allow reading ${subject}, so its values are missing here.`;
    if (family.base === undefined) return `${subject} does not exist.`;
    if (!family.isComplete)
      return `Your roles do not allow listing the variants of ${subject}, so boards may get other values.`;
    return known.length === 0 ? [] : listVariantProblems(family, known);
  });
}
