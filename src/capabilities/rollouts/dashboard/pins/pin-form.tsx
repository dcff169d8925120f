/** Pins boards to a revision of an application, and unpins them. */

import { useSignal } from "@preact/signals";
import { apiPath } from "#api/api-path.ts";
import type { Node } from "#api/kinds/node.ts";
import type { WorkloadRevision } from "#api/rules/workload-revisions.ts";
import { buildPatchAction, readWorkload } from "#dashboard/link/change-workload.ts";
import type { KubeApi } from "#dashboard/link/kube-api.ts";
import { notAllowed, useIsAllowed } from "#dashboard/parts/actions.tsx";
import { nameOnPage } from "#dashboard/parts/application-link.tsx";
import { SelectField } from "#dashboard/parts/form/fields.tsx";
import { GroupForm } from "#dashboard/parts/form/group-form.tsx";
import type { GroupFormProps } from "#dashboard/parts/group-action.tsx";
import { useAnswer } from "#dashboard/parts/use-answer.tsx";
import type { WorkloadState } from "#dashboard/state/fleet-state.ts";
import { formatCount, startSentence } from "#dashboard/state/format-values.ts";
import { workloadsAndProjects } from "#dashboard/store.ts";
import { formatBoardNames } from "#lib/board-names.ts";
import { nameImages, nameRevision } from "#protocol/telemetry/describe-versions.ts";
import {
  chooseRevisions,
  findRevisionOfVersion,
  isStoppedRevision,
  versionOfRevision,
} from "../../contract/pins/choose-revisions.ts";
import { listPinWarnings } from "../../contract/pins/pin-warnings.ts";
import { readPinFacts, writePins } from "../../contract/pins/write-pins.ts";
import type { RevisionRecord } from "../../contract/projects/revisions.ts";
import { WorkloadChoice } from "../workload-choice.tsx";

interface PinFormProps extends GroupFormProps {
  /** Without it, the user chooses the application. */
  readonly only?: WorkloadState;
}

type FieldsProps = GroupFormProps & { readonly workload: WorkloadState };

/** With more boards on one revision, the preview has their number. */
const namesMax = 8;

export function PinForm({ only, ...props }: PinFormProps) {
  if (only !== undefined) return <PinFields {...props} workload={only} />;
  const ticked = new Set(props.boards);
  const offered = listPinnable().filter(({ boards }) => boards?.some(({ node }) => ticked.has(node)));
  const nothing = "Only an application with a pod on each of its boards can be pinned, and these boards run none.";
  return (
    <WorkloadChoice offered={offered} nothing={nothing} onClose={props.onClose}>
      {(workload) => <PinFields key={workload.key} {...props} workload={workload} />}
    </WorkloadChoice>
  );
}

/** A global service is pinned with its Project. */
function listPinnable(): readonly WorkloadState[] {
  return [...workloadsAndProjects.value.values()].filter(({ project }) => project === undefined);
}

function PinFields({ workload, boards, onClose }: FieldsProps) {
  const isAllowed = useIsAllowed(buildPatchAction(workload));
  const wanted = useSignal("");
  const { value: facts, trouble } = useAnswer((api) => readFacts(api, workload, boards), "");
  const revisions = facts?.revisions ?? [];
  const chosen = facts
    ? chooseRevisions(facts, facts.boards, findRevisionOfVersion(revisions, wanted.value))
    : new Map<string, WorkloadRevision>();
  const pinned = [...chosen.keys()];
  const leftOut = facts ? boards.filter((board) => !chosen.has(board)) : [];
  const options = [
    { value: "", words: boards.length === 1 ? "The one that it runs now" : "The one that each board runs now" },
    ...revisions
      .filter((each) => !isStoppedRevision(each) && each === findRevisionOfVersion(revisions, versionOfRevision(each)))
      .map((revision) => ({ value: versionOfRevision(revision), words: describeRevision(revision, workload) }))
      .reverse(),
  ];
  const versions = new Map(Array.from(chosen, ([board, revision]) => [board, versionOfRevision(revision)]));
  return (
    <GroupForm
      boards={pinned}
      onClose={onClose}
      verb="Pin"
      isReady={isAllowed === true && pinned.length > 0}
      run={(api) => changePins(api, workload, versions)}
      done={`${nameOnPage(workload)} is pinned on ${formatCount(pinned.length, "board")}.`}
    >
      <SelectField
        label="Version"
        hint="A pinned board keeps this version and its values. Rollouts pass it by until you unpin it."
        value={wanted.value}
        options={options}
        onChange={(value) => (wanted.value = value)}
      />
      <ul class="effects" aria-label="Effects">
        {Array.from(
          Map.groupBy(pinned, (board) => chosen.get(board)),
          ([revision, some]) =>
            revision && (
              <li key={revision.uid}>
                {describeRevision(revision, workload)} on{" "}
                {some.length > namesMax ? formatCount(some.length, "board") : some.join(", ")}
              </li>
            ),
        )}
        {leftOut.length > 0 && <li>Not pinned, because this version is not for them: {formatBoardNames(leftOut)}</li>}
      </ul>
      {facts &&
        listPinWarnings(facts.object, facts, chosen).map((warning) => (
          <p key={warning} class="notice tone-warning">
            {startSentence(warning)}
          </p>
        ))}
      {trouble !== undefined && <p class="notice tone-bad">{trouble}</p>}
      {isAllowed === false && <p class="notice tone-quiet">{notAllowed}</p>}
    </GroupForm>
  );
}

function describeRevision({ revision, data, template }: WorkloadRevision, { resource }: WorkloadState): string {
  const images = template.spec.containers.map(({ image = "" }) => image);
  return resource === "projects"
    ? nameRevision(revision, (data as RevisionRecord).applied.description, images)
    : `${nameImages(images)} (revision ${revision})`;
}

async function readFacts(api: KubeApi, workload: WorkloadState, names: readonly string[]) {
  const object = await readWorkload(api, workload);
  const query = names.length === 1 ? { fieldSelector: `metadata.name=${names[0]}` } : {};
  const [facts, nodes] = await Promise.all([
    readPinFacts(api.send, object),
    api.listItems<Node>(apiPath({ resource: "nodes" }), query),
  ]);
  const byName = new Map(nodes.map((node) => [node.metadata.name, node]));
  const boards = names.map((name) => ({ name, node: byName.get(name) }));
  return { ...facts, object, boards };
}

export function UnpinForm({ only, ...props }: PinFormProps) {
  if (only !== undefined) return <UnpinFields {...props} workload={only} />;
  const offered = listPinnable().filter((workload) => listPinned(workload, props.boards).length > 0);
  return (
    <WorkloadChoice offered={offered} nothing="None of these boards is pinned." onClose={props.onClose}>
      {(workload) => <UnpinFields key={workload.key} {...props} workload={workload} />}
    </WorkloadChoice>
  );
}

function UnpinFields({ workload, boards, onClose }: FieldsProps) {
  const isAllowed = useIsAllowed(buildPatchAction(workload));
  const pinned = listPinned(workload, boards);
  return (
    <GroupForm
      boards={pinned}
      onClose={onClose}
      verb="Unpin"
      isReady={isAllowed === true}
      run={(api) => changePins(api, workload, new Map(pinned.map((board) => [board, undefined])))}
      done={`${nameOnPage(workload)} is unpinned on ${formatCount(pinned.length, "board")}.`}
    >
      <p>
        {formatBoardNames(pinned)} will get {workload.revision?.name ?? nameImages(workload.images)}, following the
        application's rules for rollouts.
      </p>
      {isAllowed === false && <p class="notice tone-quiet">{notAllowed}</p>}
    </GroupForm>
  );
}

function listPinned(workload: WorkloadState, boards: readonly string[]): readonly string[] {
  const pinned = new Set(workload.boards?.flatMap(({ node, pinnedSince }) => (pinnedSince === undefined ? [] : node)));
  return boards.filter((board) => pinned.has(board));
}

/** One request changes all pins, so it fails for every board or for none. */
async function changePins(api: KubeApi, workload: WorkloadState, versions: ReadonlyMap<string, string | undefined>) {
  await writePins(api.send, await readWorkload(api, workload), versions);
  return undefined;
}
