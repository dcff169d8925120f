/** The answer to `bramble boards list`: the same boards and versions as in the topics, computed on request. */
import { podStatusText } from "#api/kinds/pod.ts";
import { podOwner } from "#api/rules/pod-owner.ts";
import { findSeenMs, type ListedBoard } from "#protocol/telemetry/board-list.ts";
import { createReleaseCheck, listBoardVersions } from "#protocol/telemetry/board-versions.ts";
import { findPodVersion } from "#protocol/telemetry/running-versions.ts";
import type { FleetTopics } from "./fleet-topics.ts";
import { nodeStatus } from "./topics/node-status.ts";

/** A non-voter `board` sees only itself. */
export function listBoards(topics: FleetTopics, board: string | undefined): ListedBoard[] {
  const view = topics.buildView();
  const { applications, projects = [], pods, metrics, isVoter } = topics.troubleView();
  const versions = listBoardVersions(
    [...projects, ...applications].map((each) => ({ ...each, ...topics.applications.buildTelemetry(each, view) })),
    pods.map((pod) => ({
      namespace: pod.metadata.namespace ?? "",
      node: pod.spec.nodeName,
      owner: podOwner(pod),
      version: findPodVersion(pod),
      phase: pod.status.phase ?? "Unknown",
      status: podStatusText(pod),
    })),
  );
  const withRelease = createReleaseCheck(view.nodes.map(({ status }) => status.nodeInfo.kubeletVersion));
  return view.nodes
    .filter(({ metadata }) => board === undefined || isVoter(board) || metadata.name === board)
    .map((each) => {
      const node = each.metadata.name;
      const status = nodeStatus(each, view);
      const measured = metrics(node);
      return {
        node,
        status,
        metrics: measured?.metrics,
        versions: withRelease(status.version, versions.get(node)),
        seenMs: findSeenMs(status, measured?.heardMs),
      };
    });
}
