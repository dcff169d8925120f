/** Links that sign in to the dashboard once, and browsers that stay signed in. Both are Secrets. */
import { z } from "zod";
import { toOneLine } from "#lib/one-line.ts";

/** POST, without credentials: exchanges a link's code for its token. */
export const redeemPath = "/dashboard/sign-in";
export const redeemRequestSchema = z.object({ code: z.string().regex(/^[a-z2-7]{20}$/) });
export const redeemAnswerSchema = z.object({ token: z.string() });

export const dashboardNamespace = "kube-system";
/** The ServiceAccount of the tokens that `bramble dashboard` prints. */
export const dashboardAccount = { namespace: dashboardNamespace, name: "dashboard-administrator" };

/** A link's Secret has the token in `token`. Its name is derived from the code's SHA-256, which hides the code. */
export const linkSecretType = "bramble.io/dashboard-link";
export function linkSecretName(codeSha256: string): string {
  return `dashboard-link-${codeSha256.slice(0, 40)}`;
}

/** A device's token is bound to an empty Secret. Deleting the Secret revokes the token. */
export const deviceSecretType = "bramble.io/dashboard-device";
export const deviceSecretPrefix = "dashboard-device-";
/** On the Secret of a signed-in browser: the name that the dashboard shows for it. */
export const deviceNameAnnotation = "bramble.io/device-name";

/** On the Secret of a dashboard's link or of a signed-in browser, and on a grant's ServiceAccount: the expiry time. */
export const expiresAnnotation = "bramble.io/expires";

const secretsSchema = z.object({
  items: z.array(
    z.object({
      metadata: z.object({
        name: z.string(),
        namespace: z.string(),
        creationTimestamp: z.string().default(""),
        annotations: z.record(z.string(), z.string()).default({}),
      }),
    }),
  ),
});

export interface SignInRecord {
  readonly namespace: string;
  /** The name of the record's Secret. */
  readonly name: string;
  /** The suffix of the Secret's name, by which users identify a device. */
  readonly id: string;
  readonly device: string;
  readonly since: string;
  readonly expires: string;
}

/** Parses an API list of Secrets for sign-in links or signed-in devices. */
export function parseSignIns(list: unknown): SignInRecord[] {
  return secretsSchema.parse(list).items.map(({ metadata: { name, namespace, creationTimestamp, annotations } }) => ({
    namespace,
    name,
    id: name.replace(deviceSecretPrefix, ""),
    since: creationTimestamp,
    device: toOneLine(annotations[deviceNameAnnotation] ?? "", 80),
    expires: annotations[expiresAnnotation] ?? "",
  }));
}
