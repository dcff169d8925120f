/** Reads BoardJobs and their runs, without the kind's schemas, which are too large for the page. Requests throw `ApiError`. */
import { apiPath } from "#api/api-path.ts";
import type { KubeApi } from "#dashboard/link/kube-api.ts";
import type { ObjectPlace, Route } from "#dashboard/routes.ts";
import type { BoardJob } from "../contract/board-job.ts";
import type { RunRow, RunTable } from "../contract/run-table.ts";

export const resource = "boardjobs";

/** The route of the list, or with a path of the form, of a job, or of a job's runs on one board. */
export function jobsRoute(...path: readonly string[]): Route {
  return { view: "added", name: "board-jobs", path };
}

/** Undefined stands for all namespaces. */
export async function listJobs(api: KubeApi, namespaces: readonly string[] | undefined): Promise<BoardJob[]> {
  const paths = (namespaces ?? [undefined]).map((namespace) => apiPath({ resource, namespace }));
  return (await Promise.all(paths.map((path) => api.listItems<BoardJob>(path)))).flat();
}

export async function readJob(api: KubeApi, place: ObjectPlace): Promise<BoardJob> {
  return (await api.send({ method: "GET", path: apiPath(place) })) as BoardJob;
}

export async function readRows(
  api: KubeApi,
  place: ObjectPlace,
  query: { readonly board?: string; readonly logs?: "true" },
): Promise<readonly RunRow[]> {
  return ((await api.send({ method: "GET", path: `${apiPath(place)}/runs`, query })) as RunTable).boards;
}
