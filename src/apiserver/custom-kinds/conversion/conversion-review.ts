/** Builds ConversionReview requests for conversion webhooks, and parses their responses. Pure. */
import { z } from "zod";
import { chooseReviewVersion } from "#api/kinds/admissionregistration/review-versions.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { isPlainObject } from "#api/meta/schema.ts";
import { parseAnswer } from "../../extensions/parse-answer.ts";

const group = "apiextensions.k8s.io";
const kind = "ConversionReview";

export interface ConversionRequest {
  readonly uid: string;
  readonly desiredAPIVersion: string;
  readonly objects: readonly ApiObject[];
}

/** Encodes the request in the first of the `accepted` review versions that this server supports, if any. */
export function encodeConversionReview(accepted: readonly string[], request: ConversionRequest): string | undefined {
  const version = chooseReviewVersion(accepted);
  return version && JSON.stringify({ kind, apiVersion: `${group}/${version}`, request });
}

const answerSchema = z.object({
  kind: z.string().optional(),
  apiVersion: z.string().optional(),
  response: z
    .object({
      uid: z.string().default(""),
      convertedObjects: z.array(z.unknown()).nullish(),
      result: z.object({ status: z.string().default(""), message: z.string().default("") }).prefault({}),
    })
    .optional(),
});

/** Returns the converted objects in request order. Throws with Kubernetes' message if the response is invalid. */
export function parseConversionResponse(
  answer: string,
  { uid, desiredAPIVersion, objects }: ConversionRequest,
): ApiObject[] {
  const parsed = answerSchema.safeParse(parseAnswer(answer));
  if (!parsed.success) throw new Error(z.prettifyError(parsed.error));
  const { response, apiVersion } = parsed.data;
  if (response === undefined) throw new Error("no response provided");
  // Only v1 requires the response to repeat the UID.
  if (apiVersion === `${group}/v1` && response.uid !== uid)
    throw new Error(`expected response.uid=${JSON.stringify(uid)}, got ${JSON.stringify(response.uid)}`);
  const { status, message } = response.result;
  if (status !== "Success") throw new Error(message || `response.result.status was '${status}', not 'Success'`);
  const converted = response.convertedObjects ?? [];
  if (converted.length !== objects.length)
    throw new Error(`it returned ${converted.length} objects, expected ${objects.length}`);
  return objects.map((object, index) => {
    const wrong = findConversionProblem(object, converted[index], desiredAPIVersion);
    if (wrong !== undefined) throw new Error(`it returned an invalid object at index ${index}: ${wrong}`);
    return withMetadataOf(object, converted[index] as ApiObject);
  });
}

/** Describes a forbidden change or a wrong version in a converted object; undefined if there is none. */
function findConversionProblem(before: ApiObject, after: unknown, apiVersion: string): string | undefined {
  if (!isPlainObject(after)) return "it is no object";
  if (after["apiVersion"] !== apiVersion)
    return `invalid groupVersion (expected ${apiVersion}, received ${after["apiVersion"]})`;
  if (after["kind"] !== before.kind) return `invalid kind (expected ${before.kind}, received ${after["kind"]})`;
  const { metadata } = after;
  if (!isPlainObject(metadata)) return "metadata is missing";
  for (const [field, name] of [
    ["name", "name"],
    ["namespace", "namespace"],
    ["uid", "UID"],
  ] as const)
    if ((metadata[field] ?? "") !== (before.metadata[field] ?? ""))
      return `must have the same ${name}: ${before.metadata[field] ?? ""} != ${metadata[field] ?? ""}`;
  return undefined;
}

/** Restores the original metadata, because a webhook may change only labels and annotations. */
function withMetadataOf({ metadata: before }: ApiObject, after: ApiObject): ApiObject {
  const { labels: _, annotations: __, ...kept } = before;
  const { labels, annotations } = after.metadata;
  return { ...after, metadata: { ...kept, ...(labels && { labels }), ...(annotations && { annotations }) } };
}
