/** Makes the pods of runs known as peers of NetworkPolicies on other boards, from their boards' reports. */
import { nodeResource } from "#api/kinds/node.ts";
import type { Pod } from "#api/kinds/pod.ts";
import type { SliceExtension } from "#boards/slice-extension.ts";
import { includesAddress, parsePrefix } from "#lib/ipv4.ts";
import { boardJobResource } from "../contract/board-job.ts";
import { listOrderedBoards } from "../contract/board-job-status.ts";
import type { HeldReports } from "../contract/run-table.ts";
import { modelPodOf } from "../contract/slice-order.ts";

export function runPeers(reports: HeldReports): SliceExtension {
  return ({ informers }) => {
    const jobs = informers.for(boardJobResource);
    const nodes = informers.for(nodeResource).cache;
    const jobsByUid = jobs.cache.indexBy(({ metadata }) => [metadata.uid ?? ""]);

    function findRunPod(uid: string, board: string): Pod | undefined {
      const [job] = jobsByUid.get(uid);
      const model = job && modelPodOf(job);
      const podIP = reports.reportOf(board, uid)?.address;
      if (job === undefined || model === undefined || podIP === undefined) return undefined;
      // A board speaks only for its own jobs and addresses.
      const range = parsePrefix(nodes.get(board)?.spec.podCIDR ?? "");
      if (range === undefined || !includesAddress(range, podIP) || !listOrderedBoards(job.status).includes(board))
        return undefined;
      return {
        ...model,
        metadata: { ...model.metadata, name: `${model.metadata.name}:${board}` },
        spec: { ...model.spec, nodeName: board },
        status: { phase: "Running", podIP },
      };
    }

    return {
      followUnlistedPods(setPod) {
        const update = (uid: string, board: string) => setPod(`${uid} ${board}`, findRunPod(uid, board));
        reports.onChange(update);
        jobs.onChange((change) => {
          const { metadata, status } = change.type === "updated" ? change.old : change.object;
          for (const board of listOrderedBoards(status)) update(metadata.uid ?? "", board);
        });
      },
    };
  };
}
