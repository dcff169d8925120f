/** The BoardJobs that boards get or lose through a change of their labels. */
import { matchesNodeSelectorAndAffinity } from "#api/rules/scheduling/node-affinity.ts";
import { type Labels, matchesLabelSelector } from "#api/selectors/label-selector.ts";
import { httpStatus, ignoreStatus } from "#api/send-request.ts";
import { useAnswer } from "#dashboard/parts/use-answer.tsx";
import { hrefOf } from "#dashboard/routes.ts";
import { findFlips, type LabelChange } from "#dashboard/state/label-edits.ts";
import { seenNamespaces } from "#dashboard/store.ts";
import { formatBoardNames } from "#lib/board-names.ts";
import { jobsRoute, listJobs } from "./job-requests.ts";

const unlessForbidden = ignoreStatus(httpStatus.forbidden);

export function JobEffects({ changes }: { readonly changes: readonly LabelChange[] }) {
  const namespaces = seenNamespaces.value;
  const { value = [], trouble } = useAnswer((api) => listJobs(api, namespaces).catch(unlessForbidden), `${namespaces}`);
  if (trouble !== undefined) return <li>The effects on board jobs are unknown: {trouble}</li>;
  return (
    <>
      {value.map(({ metadata: { namespace = "", name, uid }, spec }) => {
        const selects = (board: string, labels: Labels) =>
          matchesLabelSelector(spec.nodeSelector ?? {}, labels) &&
          matchesNodeSelectorAndAffinity(spec.template.spec, { metadata: { name: board, labels } });
        return findFlips(changes, selects).map(({ isSelected, boards }) => (
          <li key={`${uid} ${isSelected}`}>
            {formatBoardNames(boards)} will {isSelected ? "get" : "lose"} the job{" "}
            <a href={hrefOf(jobsRoute(namespace, name))}>{name}</a>.
          </li>
        ));
      })}
    </>
  );
}
