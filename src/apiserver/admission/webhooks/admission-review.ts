/** Builds the AdmissionReview request for a webhook, and parses the response. Does no I/O. */
import { z } from "zod";
import type { Identity } from "#api/exchange.ts";
import type { ReviewVersion } from "#api/kinds/admissionregistration/review-versions.ts";
import { apiStatusSchema } from "#api/meta/status.ts";
import { parseAnswer } from "../../extensions/parse-answer.ts";
import type { AskedOperation } from "./match-rule.ts";

const group = "admission.k8s.io";

interface KindName {
  readonly group: string;
  readonly version: string;
  readonly kind: string;
}

interface ResourceName {
  readonly group: string;
  readonly version: string;
  readonly resource: string;
}

/** The request sent to a webhook. Its objects, `kind` and `resource` use the version in the webhook's rules. */
export interface ReviewRequest {
  readonly kind: KindName;
  readonly resource: ResourceName;
  readonly subResource: string | undefined;
  /** The kind in the client's original request. */
  readonly requestKind: KindName;
  readonly requestResource: ResourceName;
  readonly requestSubResource: string | undefined;
  readonly name: string | undefined;
  readonly namespace: string | undefined;
  readonly operation: AskedOperation;
  readonly userInfo: object;
  readonly object: unknown;
  readonly oldObject: unknown;
  readonly dryRun: boolean;
  readonly options: unknown;
}

export function userInfoOf({ user, uid, groups, extra }: Identity): object {
  return { username: user, ...(uid !== undefined && { uid }), groups, ...(extra !== undefined && { extra }) };
}

/** Serializes an AdmissionReview. `request` is the JSON of a `ReviewRequest`, the same for each attempt. */
export function reviewText(version: ReviewVersion, uid: string, request: string): string {
  const head = `{"kind":"AdmissionReview","apiVersion":"${group}/${version}","request":{"uid":${JSON.stringify(uid)}`;
  return `${head},${request.slice(1)}}`;
}

const { details } = apiStatusSchema.shape;

const responseSchema = z.object({
  uid: z.string().default(""),
  allowed: z.boolean().default(false),
  status: z
    .object({
      code: z.int().optional(),
      message: z.string().optional(),
      reason: z.string().optional(),
      details: details.nullish(),
    })
    .nullish(),
  patch: z.string().nullish(),
  patchType: z.string().nullish(),
  auditAnnotations: z.record(z.string(), z.string()).nullish(),
  warnings: z.array(z.string()).nullish(),
});
const reviewSchema = z.object({
  apiVersion: z.string().default(""),
  kind: z.string().default(""),
  response: responseSchema.nullish(),
});

export interface ReviewAnswer {
  readonly allowed: boolean;
  readonly status: z.infer<typeof responseSchema>["status"];
  /** The JSON patch from the webhook, not yet validated; undefined if the webhook changes nothing. */
  readonly patch: unknown;
  readonly auditAnnotations: Readonly<Record<string, string>>;
  readonly warnings: readonly string[];
}

/** Caches a request's webhook responses, so that a retry with the same object does not call the webhook again. */
export type WebhookAnswers = Map<string, Promise<ReviewAnswer>>;

/** Parses a webhook's response. Throws if it is invalid, with Kubernetes' message where one exists. */
export function readAnswer(
  text: string,
  { version, uid, mutates }: { readonly version: ReviewVersion; readonly uid: string; readonly mutates: boolean },
): ReviewAnswer {
  const parsed = reviewSchema.safeParse(parseAnswer(text));
  if (!parsed.success) {
    const [issue] = parsed.error.issues;
    throw new Error(`the answer is not an AdmissionReview: ${issue?.path.join(".")}: ${issue?.message}`);
  }
  const { apiVersion, kind, response } = parsed.data;
  if (response === undefined || response === null) throw new Error("webhook response was absent");
  const patch = response.patch ?? "";
  if (version === "v1") {
    const { patchType } = response;
    if (response.uid !== uid) throw new Error(`expected response.uid="${uid}", got "${response.uid}"`);
    if (apiVersion !== `${group}/v1` || kind !== "AdmissionReview") {
      const given = `${apiVersion}, Kind=${kind}`;
      throw new Error(`expected webhook response of ${group}/v1, Kind=AdmissionReview, got ${given}`);
    }
    const hasType = patchType !== undefined && patchType !== null;
    if (!mutates && patch !== "") throw new Error("validating webhook may not return response.patch");
    if (!mutates && hasType) throw new Error("validating webhook may not return response.patchType");
    if (patch !== "" && !hasType) throw new Error("webhook returned response.patch but not response.patchType");
    if (patch === "" && hasType) throw new Error("webhook returned response.patchType but not response.patch");
    if (hasType && patchType !== "JSONPatch") throw new Error(`unsupported patch type "${patchType}"`);
  }
  return {
    allowed: response.allowed,
    status: response.status,
    patch: mutates && patch !== "" ? parsePatch(patch) : undefined,
    auditAnnotations: response.auditAnnotations ?? {},
    warnings: response.warnings ?? [],
  };
}

function parsePatch(base64: string): unknown {
  try {
    return JSON.parse(Buffer.from(base64, "base64").toString());
  } catch (cause) {
    throw new Error("received undecodable patch in webhook response: it is not JSON in Base64", { cause });
  }
}
