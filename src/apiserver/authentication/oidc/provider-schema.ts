/** The fields of Kubernetes' `AuthenticationConfiguration` that concern providers. */
import { z } from "zod";

/** A CEL expression on the token's `claims`. */
const expression = z.string().optional();
const message = z.string().optional();
const claimSchema = z.strictObject({ claim: z.string().optional(), prefix: z.string().optional(), expression });
export type ClaimMapping = z.infer<typeof claimSchema>;

const providerSchema = z.strictObject({
  issuer: z.strictObject({
    url: z.string(),
    discoveryURL: z.string().optional(),
    /** The provider's CA as PEM; by default, Node's built-in CAs. */
    certificateAuthority: z.string().optional(),
    audiences: z.array(z.string().min(1)).min(1),
    audienceMatchPolicy: z.enum(["MatchAny"]).optional(),
  }),
  claimValidationRules: z
    .array(
      z.strictObject({
        claim: z.string().optional(),
        requiredValue: z.string().default(""),
        expression,
        message,
      }),
    )
    .default([]),
  claimMappings: z.strictObject({
    username: claimSchema,
    groups: claimSchema.optional(),
    uid: z.strictObject({ claim: z.string().optional(), expression }).optional(),
    extra: z.array(z.strictObject({ key: z.string(), valueExpression: z.string() })).default([]),
  }),
  /** CEL expressions that validate the `user` built from the claims. */
  userValidationRules: z.array(z.strictObject({ expression: z.string(), message })).default([]),
});
export type Provider = z.infer<typeof providerSchema>;

export const configurationSchema = z.strictObject({
  apiVersion: z.enum([
    "apiserver.config.k8s.io/v1",
    "apiserver.config.k8s.io/v1beta1",
    "apiserver.config.k8s.io/v1alpha1",
  ]),
  kind: z.literal("AuthenticationConfiguration"),
  jwt: z.array(providerSchema).default([]),
  anonymous: z.unknown().optional(),
});
export type AuthenticationConfiguration = z.infer<typeof configurationSchema>;
