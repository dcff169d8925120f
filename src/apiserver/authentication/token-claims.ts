/** The claims of a ServiceAccount token: account, audience, expiry, and the object that the token is bound to. */
import { z } from "zod";

/** The issuer, which is also the audience of tokens for the API itself. */
export const issuer = "https://kubernetes.default.svc.cluster.local";

const objectClaimSchema = z.object({ name: z.string().min(1), uid: z.string().min(1) });
export type ObjectClaim = z.infer<typeof objectClaimSchema>;

/** The claims of a ServiceAccount token: the standard JWT claims (RFC 7519, section 4.1) and Kubernetes' own. */
export const tokenClaimsSchema = z.object({
  sub: z.string(),
  aud: z.union([z.string().transform((audience) => [audience]), z.array(z.string())]),
  exp: z.number(),
  jti: z.string().optional(),
  "kubernetes.io": z.object({
    namespace: z.string().min(1),
    serviceaccount: objectClaimSchema,
    pod: objectClaimSchema.optional(),
    secret: objectClaimSchema.optional(),
    node: objectClaimSchema.optional(),
  }),
});
export type TokenClaims = z.infer<typeof tokenClaimsSchema>;
