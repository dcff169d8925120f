/** The boards on which an application may run, and the form that changes them. */

import { useSignal } from "@preact/signals";
import { planWorkloadChange } from "#api/requests/object-change.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { type Labels, matchesRequirements } from "#api/selectors/label-selector.ts";
import { parseLabelSelector } from "#api/selectors/parse-label-selector.ts";
import { deviceResourceName } from "#capabilities/devices/contract/device-names.ts";
import { hostnameLabel } from "#capabilities/rollouts/contract/values/variant.ts";
import { Sections } from "#dashboard/extension.tsx";
import { buildPatchAction, describeRollout, isChangeable, readWorkload } from "#dashboard/link/change-workload.ts";
import type { KubeApi } from "#dashboard/link/kube-api.ts";
import { useIsAllowed } from "#dashboard/parts/actions.tsx";
import { EditLink } from "#dashboard/parts/edit-link.tsx";
import { ChangeForm } from "#dashboard/parts/form/change-form.tsx";
import { OpenedForm } from "#dashboard/parts/form/opened-form.tsx";
import { type Draft, useDraft } from "#dashboard/parts/form/use-draft.ts";
import { useAnswer } from "#dashboard/parts/use-answer.tsx";
import { useApplicationClaims } from "#dashboard/parts/use-application-claims.ts";
import type { WorkloadState } from "#dashboard/state/fleet-state.ts";
import { boards, connection } from "#dashboard/store.ts";
import { UsageError } from "#lib/errors.ts";
import { findPodSpec, readBoardChoice, setPlacement } from "../contract/change-placement.ts";
import type { BoardChoice } from "../contract/image-form.ts";
import { checkBoards, listNames, type Placement, readRequirements } from "../contract/placement.ts";
import { listDevices, listKnownBoards } from "./list-offers.ts";
import { PlacementFields } from "./placement-fields.tsx";

interface BoardsDraft extends BoardChoice {
  readonly isOpen: boolean;
}

const closedDraft: BoardsDraft = { isOpen: false, placement: "anywhere", boards: [], selector: "" };
const onlyInYaml = "The rule for its boards cannot be shown in a form. See nodeName and affinity in its YAML.";
/** No topic has the rule, so a change by somebody else is found only by reading the workload again. */
const askEveryMs = 15_000;

export function WorkloadBoards({ workload }: { readonly workload: WorkloadState }) {
  const changes = useSignal(0);
  const key = `${changes.value} ${connection.value.type === "live"}`;
  const { value: object, trouble } = useAnswer((api) => readWorkload(api, workload), key, askEveryMs);
  const mayChange = useIsAllowed(buildPatchAction(workload)) === true && isChangeable(workload);
  const draft = useDraft(`boards ${workload.uid}`, closedDraft, ["isOpen", "placement", "boards", "selector"]);
  const { namespace, resource, name } = workload;
  const choice = object && readChoice(object);
  const dataBoards = new Set(useApplicationClaims([workload]).used.flatMap(({ node }) => node ?? []));
  return (
    <section class="card stack" aria-labelledby="workload-boards">
      <h2 id="workload-boards">Boards</h2>
      {object === undefined && <p class="quiet">{trouble ?? "Loading…"}</p>}
      {object !== undefined && choice === undefined && (
        <div class="card-head">
          <p>{onlyInYaml}</p>
          <EditLink place={{ namespace, resource, name }} label="Edit YAML" />
        </div>
      )}
      {object !== undefined && choice !== undefined && (
        <>
          <div class="card-head">
            <p>{describeChoice(choice, Array.from(dataBoards))}</p>
            {mayChange && (
              <button
                type="button"
                class="button"
                aria-label="Change the boards"
                onClick={() => draft.set({ ...choice, isOpen: true })}
              >
                Change
              </button>
            )}
          </div>
          {draft.value.isOpen && (
            <BoardsForm workload={workload} object={object} draft={draft} onChanged={() => (changes.value += 1)} />
          )}
        </>
      )}
    </section>
  );
}

/** Every kind but the DaemonSet places its pods as a Deployment does. */
function getPlacementKind({ kind }: PlainObject): Placement["kind"] {
  return kind === "DaemonSet" ? kind : "Deployment";
}

function readChoice(object: PlainObject): BoardChoice | undefined {
  return readBoardChoice(findPodSpec(object["spec"]), getPlacementKind(object));
}

function describeChoice(choice: BoardChoice, dataBoards: readonly string[]): string {
  if (choice.placement === "anywhere" && dataBoards.length > 0)
    return `It runs where its data is: on ${listNames(dataBoards.map((name) => ({ name })))}.`;
  if (choice.placement === "anywhere") return "It may run on any board.";
  if (choice.placement === "all") return "It runs on every board.";
  const matching = listKnownBoards(undefined)?.filter(({ name }) => !isExcluded(choice, name));
  const names = listNames(choice.boards.map((name) => ({ name })));
  const rule = `It may run only on ${choice.placement === "chosen" ? names : `boards with ${choice.selector}`}.`;
  if (matching?.length === 0) return `${rule} The fleet has no such board, so it cannot start.`;
  return matching === undefined || choice.placement === "chosen"
    ? rule
    : `${rule} These match: ${listNames(matching)}.`;
}

/** False if that is unknown, because the choice is incomplete or the user may not see the board's labels. */
function isExcluded(choice: BoardChoice, board: string): boolean {
  if (choice.placement === "chosen") return !choice.boards.some((name) => name.trim() === board);
  if (choice.placement !== "label") return false;
  const parsed = parseLabelSelector(choice.selector);
  const labels = findBoardLabels(board);
  return parsed.ok && labels !== undefined && !matchesRequirements(parsed.requirements, labels);
}

function findBoardLabels(name: string): Labels | undefined {
  const board = boards.value.get(name);
  return board && { [hostnameLabel]: name, ...board.status?.labels };
}

interface BoardsFormProps {
  readonly workload: WorkloadState;
  readonly object: PlainObject;
  readonly draft: Draft<BoardsDraft>;
  readonly onChanged: () => void;
}

function BoardsForm({ workload, object, draft, onChanged }: BoardsFormProps) {
  return (
    <OpenedForm title="Change the boards">
      <ChangeForm
        verb="Save"
        needs={[buildPatchAction(workload)]}
        draft={draft}
        plan={(api) => planChange(api, object, draft.value)}
        done={`The boards of ${workload.name} are changed.`}
        then={onChanged}
        onCancel={draft.clear}
      >
        <PlacementFields draft={draft} kind={getPlacementKind(object)} />
        <p>{describeRollout(object)}</p>
        <Sections at="placementEffects" props={{ workload, isExcluded: (board) => isExcluded(draft.value, board) }} />
        <Sections at="workloadChange" props={{ workload }} />
      </ChangeForm>
    </OpenedForm>
  );
}

/** Throws `UsageError` if no board matches, or the boards lack a device that the application uses. */
async function planChange(api: KubeApi, object: PlainObject, choice: BoardChoice) {
  const placement = { kind: getPlacementKind(object), requirements: readRequirements(choice) };
  const devices = await listDevices(api);
  const known = listKnownBoards(devices);
  const limits = findPodSpec(object["spec"]).containers.flatMap(({ resources }) =>
    Object.keys(resources?.limits ?? {}),
  );
  const used = (devices ?? [])
    .map(({ metadata }) => metadata.name)
    .filter((name) => limits.includes(deviceResourceName(name)));
  if (known !== undefined) for (const device of used.length === 0 ? [""] : used) checkBoards(placement, device, known);
  const change = (current: PlainObject) => {
    if (readChoice(current) === undefined) throw new UsageError(onlyInYaml);
    setPlacement(findPodSpec(current["spec"]), placement.requirements);
    return current;
  };
  return [planWorkloadChange(object, change)];
}
