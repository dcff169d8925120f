/**
 * SelfSubjectReview, in three versions: it answers with the user who sends it. `kubectl auth whoami` uses v1alpha1 in
 * 1.26.
 */
import type { z } from "zod";
import { defineReview } from "../../define-review.ts";
import { objectMetaSchema } from "../../meta/object-meta.ts";
import { define } from "../../meta/schema.ts";
import { typeMeta } from "../../meta/type-meta.ts";
import type { Resource } from "../../resource.ts";
import { userInfoSchema } from "./user-info.ts";

const group = "authentication.k8s.io";
const plural = "selfsubjectreviews";

function buildReviewSchema(version: string) {
  const prefix = `io.k8s.api.authentication.${version}`;
  return define(
    `${prefix}.SelfSubjectReview`,
    "Returns the identity of the caller.",
    {
      ...typeMeta(`${group}/${version}`, "SelfSubjectReview"),
      metadata: objectMetaSchema,
      status: define(`${prefix}.SelfSubjectReviewStatus`, "Who the asker is.", {
        userInfo: userInfoSchema.default({}),
      }).optional(),
    },
    { status: "The answer." },
  );
}
export type SelfSubjectReview = z.infer<ReturnType<typeof buildReviewSchema>>;

function defineReviewVersion(version: string): Resource<SelfSubjectReview> {
  const schema = buildReviewSchema(version);
  return defineReview<SelfSubjectReview>({
    group,
    version,
    kind: "SelfSubjectReview",
    plural,
    namespaced: false,
    schema,
  });
}

export const selfSubjectReviewResource = defineReviewVersion("v1");
export const betaSelfSubjectReviewResource = defineReviewVersion("v1beta1");
export const alphaSelfSubjectReviewResource = defineReviewVersion("v1alpha1");

/** Returns the SelfSubjectReview resource of the given version, or of `v1` if the version is unknown. */
export function selfSubjectReviewForVersion(version: string): Resource<SelfSubjectReview> {
  const older = [betaSelfSubjectReviewResource, alphaSelfSubjectReviewResource];
  return older.find((resource) => resource.version === version) ?? selfSubjectReviewResource;
}
