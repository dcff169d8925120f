/** The Compose project of a workload, with a link to the file that was applied. */
import { z } from "zod";
import { apiPath } from "#api/api-path.ts";
import { sourceAnnotation } from "#api/rules/manifests/plan-prune.ts";
import type { KubeApi } from "#dashboard/link/kube-api.ts";
import { useAnswer } from "#dashboard/parts/use-answer.tsx";
import { hrefOf } from "#dashboard/routes.ts";
import type { WorkloadState } from "#dashboard/state/fleet-state.ts";
import { nameKeptSecret, projectLabel } from "../contract/annotations.ts";

const texts = z.record(z.string(), z.string()).optional();
const objectSchema = z.object({ metadata: z.object({ labels: texts, annotations: texts }) });

/** Renders nothing for a workload that does not come from a Compose file, or whose file is in git. */
export function ProjectSection({ workload }: { readonly workload: WorkloadState }) {
  const { value } = useAnswer((api) => fetchProject(api, workload), workload.uid);
  if (value?.uid !== workload.uid) return null;
  const { edited, isKept } = value;
  return (
    <section class="card" aria-labelledby="compose-file">
      <h2 id="compose-file">Compose file</h2>
      {isKept ? (
        <a href={hrefOf({ view: "apply", edited })}>Show and edit the Compose file</a>
      ) : (
        <p class="quiet">
          Each apply keeps the file in a Secret. That Secret does not exist yet, or you may not read it.
        </p>
      )}
    </section>
  );
}

export async function fetchProject(api: KubeApi, workload: WorkloadState) {
  const { body } = await api.request({ method: "GET", path: apiPath(workload) });
  const { labels, annotations } = objectSchema.parse(body).metadata;
  const key = labels?.[projectLabel];
  if (key === undefined || annotations?.[sourceAnnotation] !== undefined) return undefined;
  const edited = { namespace: workload.namespace, resource: "secrets", name: nameKeptSecret(key) };
  const isKept = await api.request({ method: "GET", path: apiPath(edited) }).then(Boolean, () => false);
  return { uid: workload.uid, edited, isKept };
}
