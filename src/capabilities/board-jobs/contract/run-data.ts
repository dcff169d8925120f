/** The data that the runs of BoardJobs use on each board, for backups, drains and the lists of what a board takes with it. */
import { ApiError } from "#api/api-error.ts";
import { persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import type { Pod } from "#api/kinds/pod.ts";
import type { Volume } from "#api/kinds/volume.ts";
import { list } from "#api/typed-requests.ts";
import type { ClaimName } from "#capabilities/volumes/contract/claim-groups.ts";
import type { RunReader } from "#capabilities/volumes/contract/data-users.ts";
import { writableHostPaths } from "#capabilities/volumes/contract/host-paths.ts";
import { nameClaimBehindPath } from "#capabilities/volumes/contract/mounted-data.ts";
import type { OtherData } from "#capabilities/volumes/contract/volume-additions.ts";
import { toOneLine } from "#lib/one-line.ts";
import { type BoardJob, boardJobResource } from "./board-job.ts";
import { listOrderedBoards } from "./board-job-status.ts";
import { modelPodOf, withOwnClaims } from "./slice-order.ts";

export const runReader: RunReader<BoardJob> = { resource: boardJobResource, listPods: listRunPods };

/** A folder that a claim has taken over is left out, because that claim stands for its data. */
function listRunPods(job: BoardJob, hasClaim: (claim: ClaimName) => boolean): readonly Pod[] {
  const model = modelPodOf(job);
  if (!model?.spec.volumes?.some(({ hostPath, persistentVolumeClaim }) => hostPath ?? persistentVolumeClaim)) return [];
  return [...listOrderedBoards(job.status), ...(job.status.leaving ?? [])].map((board) => {
    const { spec } = withOwnClaims(model, board);
    const isTakenOver = (volume: Volume) => {
      const claim = nameClaimBehindPath(volume, board);
      return claim !== undefined && hasClaim(claim);
    };
    return { ...model, spec: { ...spec, nodeName: board, volumes: spec.volumes?.filter((one) => !isTakenOver(one)) } };
  });
}

export const jobFolders: OtherData = {
  async listLeft(session, { metadata: { name: board } }) {
    const jobs = await list(session, boardJobResource).catch(ignoreUnseen);
    const claims = jobs.length === 0 ? [] : await list(session, persistentVolumeClaimResource).catch(ignoreUnseen);
    const hasClaim = ({ namespace, name }: ClaimName) =>
      claims.some(({ metadata }) => metadata.namespace === namespace && metadata.name === name);
    return jobs.flatMap((job) => {
      const subject = `the BoardJob ${job.metadata.namespace}/${job.metadata.name}`;
      const own = listRunPods(job, hasClaim).filter(({ spec }) => spec.nodeName === board);
      return own.flatMap(writableHostPaths).map(({ path }) => ({
        type: "Path" as const,
        message: `${subject} writes to the hostPath ${toOneLine(path)}, which stays on ${board}`,
      }));
    });
  },
};

/** A user may drain without the right to see these objects. */
function ignoreUnseen(thrown: unknown): readonly never[] {
  if (thrown instanceof ApiError && thrown.reason === "Forbidden") return [];
  throw thrown;
}
