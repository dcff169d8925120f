/** The Status object: the response body for errors, and for deletions that return no object. */
import { z } from "zod";
import { listMetaSchema } from "./list-meta.ts";
import { define, definitionPrefix, int32, text } from "./schema.ts";
import { typeMeta } from "./type-meta.ts";

const prefix = definitionPrefix.machinery;

const statusCauseSchema = define(
  `${prefix}.StatusCause`,
  "One thing that is wrong with a request.",
  { reason: text, message: text, field: text },
  { field: "The path of the field at fault: `spec.containers[0].image`." },
);

const statusDetailsSchema = define(`${prefix}.StatusDetails`, "What a refusal is about.", {
  name: text,
  group: text,
  kind: text,
  uid: text,
  causes: z.array(statusCauseSchema).optional(),
  retryAfterSeconds: int32,
});

export const apiStatusSchema = define(`${prefix}.Status`, "The outcome of a request that returns no object.", {
  ...typeMeta("v1", "Status"),
  metadata: listMetaSchema.default({}),
  status: z.enum(["Success", "Failure"]).optional(),
  message: text,
  reason: text,
  details: statusDetailsSchema.optional(),
  code: int32,
});
export type ApiStatus = z.infer<typeof apiStatusSchema>;

const refusalCauseSchema = z.object({
  ...statusCauseSchema.shape,
  /** The manager that owns the field of a `FieldManagerConflict`. */
  manager: text,
  /** Whether the field is fixed once it is set, so that only a new object can have the change. */
  isImmutable: z.boolean().optional(),
  /** The mistake at its path in the manifest, if Kubernetes reports another one in `field`. */
  inManifest: z.object({ field: z.string(), message: z.string() }).optional(),
});
export type StatusCause = z.infer<typeof refusalCauseSchema>;

/** A `Status` with Bramble's additions: the facts that Kubernetes gives only in its messages. Other clients ignore them. */
export const refusalStatusSchema = z.object({
  ...apiStatusSchema.shape,
  details: z
    .object({
      ...statusDetailsSchema.shape,
      causes: z.array(refusalCauseSchema).optional(),
      /** The end of the message, without the words that name the object. */
      why: text,
      /** Whether the fleet refuses the token or certificate, and the message gives no cause. */
      isCredentialRefused: z.boolean().optional(),
      /** What no role allows. `namespace` is absent for a request about the whole fleet, and `resource` for another path. */
      missingRight: z.object({ verb: z.string(), resource: text, path: text, namespace: text }).optional(),
      /** Whether the voter is starting, or reaches no leader. An unreachable board gives the same status codes. */
      isFleetUnavailable: z.boolean().optional(),
    })
    .optional(),
});
export type RefusalStatus = z.infer<typeof refusalStatusSchema>;
