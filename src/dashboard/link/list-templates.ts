/** Lists the applications with their pod templates, of which the public topics have only the images. */
import { z } from "zod";
import type { PodSpec } from "#api/kinds/pod-spec.ts";
import type { ObjectPlace } from "../routes.ts";
import type { KubeApi } from "./kube-api.ts";
import { listAll } from "./list-objects.ts";

export interface Template {
  readonly place: ObjectPlace;
  readonly spec: PodSpec;
}

/** The server has validated the pod's spec, and its schema is too large for the browser. */
const withTemplate = z.object({ template: z.object({ spec: z.custom<PodSpec>() }) });
const applicationSchema = z.object({
  metadata: z.object({ namespace: z.string(), name: z.string() }),
  spec: z.union([withTemplate, z.object({ jobTemplate: z.object({ spec: withTemplate }) })]),
});

/** `namespaces` is undefined for all. Throws `ApiError`. */
export async function listTemplates(api: KubeApi, namespaces: readonly string[] | undefined): Promise<Template[]> {
  const lists = ["daemonsets", "deployments", "statefulsets", "cronjobs"].map(async (resource) =>
    (await listAll(api, resource, namespaces, applicationSchema)).map(({ metadata, spec }) => ({
      place: { resource, ...metadata },
      spec: ("template" in spec ? spec : spec.jobTemplate.spec).template.spec,
    })),
  );
  return (await Promise.all(lists)).flat();
}
