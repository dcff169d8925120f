/** Finds the claims that an application uses. */

import { z } from "zod";
import { apiPath } from "#api/api-path.ts";
import { listObjects } from "#api/requests/plain-objects.ts";
import { composeProjectLabel } from "#api/rules/applications/application-ref.ts";
import { namePerBoardClaim, readPerBoardVolumes } from "#api/rules/volumes/per-board-claims.ts";
import { httpStatus, ignoreStatus } from "#api/send-request.ts";
import type { KubeApi } from "../link/kube-api.ts";
import type { WorkloadState } from "../state/fleet-state.ts";
import { ownedPods } from "../state/workload-progress.ts";
import { claims, connection, podsByName } from "../store.ts";
import { useAnswer } from "./use-answer.tsx";

const serviceLabel = "app.kubernetes.io/name";

const texts = z.record(z.string(), z.string()).optional();
const metadataSchema = z.object({ labels: texts, annotations: texts }).optional();
const templateSchema = z.object({
  metadata: metadataSchema,
  spec: z.object({
    volumes: z.array(z.object({ persistentVolumeClaim: z.object({ claimName: z.string() }).optional() })).default([]),
  }),
});
const workloadSchema = z.object({
  metadata: metadataSchema,
  spec: z.object({
    template: templateSchema.optional(),
    jobTemplate: z.object({ spec: z.object({ template: templateSchema }) }).optional(),
    volumeClaimTemplates: z.array(z.object({ metadata: z.object({ name: z.string() }) })).default([]),
  }),
});

/** Returns a test for the names of the workload's claims. It reads the template, because a stopped workload has no pods. */
async function readClaimFilter(api: KubeApi, workload: WorkloadState): Promise<(claim: string) => boolean> {
  const { metadata, spec } = workloadSchema.parse((await api.request({ method: "GET", path: apiPath(workload) })).body);
  const template = spec.template ?? spec.jobTemplate?.spec.template;
  const project = metadata?.labels?.[composeProjectLabel];
  const service = template?.metadata?.labels?.[serviceLabel];
  const named = [
    ...(template?.spec.volumes ?? []).map(({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName),
    ...(project && service ? await listImageVolumeClaims(api, workload.namespace, project, service) : []),
  ];
  const stems = spec.volumeClaimTemplates.map(({ metadata }) => `${metadata.name}-${workload.name}`);
  const prefixes = Array.from(readPerBoardVolumes(template?.metadata).keys(), (name) => namePerBoardClaim(name, ""));
  return (claim) =>
    named.includes(claim) ||
    prefixes.some((prefix) => claim.startsWith(prefix)) ||
    stems.includes(/^(.+)-\d+$/.exec(claim)?.[1] ?? "");
}

/** The claims for the `VOLUME`s of a Compose service's image are in no template. They have the service's labels. */
async function listImageVolumeClaims(api: KubeApi, namespace: string, project: string, service: string) {
  const query = { labelSelector: `${composeProjectLabel}=${project},${serviceLabel}=${service}` };
  const found = await listObjects(api.send, { resource: "persistentvolumeclaims", namespace }, query).catch(
    ignoreStatus(httpStatus.forbidden),
  );
  return (found ?? []).map(({ metadata }) => metadata.name);
}

/** `trouble` is set if the claims are unknown, because the application cannot be read. */
export function useApplicationClaims(workloads: readonly WorkloadState[]) {
  const versions = workloads.map((workload) => `${workload.uid} ${ownedPods(podsByName.value, workload)[0]?.uid}`);
  const present = Array.from(claims.value.values()).filter(({ namespace }) => namespace === workloads[0]?.namespace);
  const { value: filters, trouble } = useAnswer(
    (api) => Promise.all(workloads.map((workload) => readClaimFilter(api, workload))),
    `${versions} ${present.length} ${connection.value.type === "live"}`,
  );
  const used = present.filter(({ name }) => filters?.some((isOwn) => isOwn(name)));
  return { used, trouble: filters === undefined ? trouble : undefined };
}
