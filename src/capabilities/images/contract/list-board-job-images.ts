/** Lists the images that BoardJobs name. Their pods are not in the API, and their kind belongs to a higher layer. */
import { z } from "zod";
import { apiPath } from "#api/api-path.ts";
import type { PodSpec } from "#api/kinds/pod-spec.ts";
import { imageUsesOf } from "#api/rules/images/pod-images.ts";
import { httpStatus, ignoreStatus, type SendRequest } from "#api/send-request.ts";

export interface BoardJobImage {
  readonly namespace: string;
  readonly name: string;
  readonly image: string;
}

/** The server has validated the pod's spec, and its schema is too large for the browser. */
const jobSchema = z.object({
  metadata: z.object({ namespace: z.string(), name: z.string() }),
  spec: z.object({ template: z.object({ spec: z.custom<PodSpec>() }) }),
});
const listSchema = z.object({ items: z.array(jobSchema) });

/** Empty for a user who may not list all BoardJobs. */
export async function listBoardJobImages(send: SendRequest): Promise<readonly BoardJobImage[]> {
  const request = { method: "GET", path: apiPath({ resource: "boardjobs" }) } as const;
  const body = await send(request).catch(ignoreStatus(httpStatus.forbidden));
  const jobs = listSchema.optional().parse(body)?.items ?? [];
  return jobs.flatMap(({ metadata, spec }) => imageUsesOf(spec.template).map(({ image }) => ({ ...metadata, image })));
}
