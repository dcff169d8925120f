/** Builds a receiver or an export from a user's settings. The dashboard imports this file without the kinds' schemas. */
import type { ApiObject } from "#api/meta/object-meta.ts";
import { UsageError } from "#lib/errors.ts";

/** Only administrators can read and write Secrets in this namespace. */
export const destinationNamespace = "kube-system";

/** This condition is false while the leader cannot deliver; its message gives the reason. */
export const deliveringCondition = "Delivering";

export const webSchemes = ["https", "http"] as const;
export const brokerSchemes = ["mqtt", "mqtts"] as const;
const urlLengthMax = 2_048;

/** Returns why `url` is invalid, or undefined. The message never quotes the URL, which may be a secret. */
export function findUrlError(url: string, schemes: readonly string[]): string | undefined {
  const [, scheme = "", authority = ""] = /^([a-z]+):\/\/([^/?#]*)\S*$/i.exec(url) ?? [];
  const [, port = "1"] = /^(?:.*@)?(?:[\w.-]+|\[[\da-f:.]+\])(?::(\d{1,5}))?$/i.exec(authority) ?? [undefined, "0"];
  if (url.length > urlLengthMax) return `must be no more than ${urlLengthMax} characters`;
  if (!schemes.includes(scheme.toLowerCase()) || Number(port) < 1 || Number(port) > 65_535)
    return `must begin with ${schemes.map((each) => `${each}://`).join(" or ")} and a host, and have no spaces`;
  return undefined;
}

export interface DestinationSettings {
  readonly name: string;
  readonly url: string;
  /** The values for the Secret, by their keys. */
  readonly credentials: Readonly<Partial<Record<"username" | "password" | "token" | "ca.crt", string | undefined>>>;
}

export type DestinationObjects = ReturnType<typeof buildDestination>;

/**
 * Builds the object, and its Secret if it needs one. An HTTP URL goes into the Secret, because its path often serves as
 * the password. Write the Secret first, so that the leader never tries a new address without its credentials. Throws
 * `UsageError`.
 */
export function buildDestination(
  kind: "AlertReceiver" | "TelemetryExport",
  { name, url, credentials }: DestinationSettings,
  schemes: readonly string[],
  spec: object,
) {
  const fault = findUrlError(url, schemes);
  if (fault !== undefined) throw new UsageError(`the address ${fault}`);
  const isUrlSecret = /^http|@/i.test(url);
  const values = Object.entries({ url: isUrlSecret ? url : undefined, ...credentials }).filter(([, value]) => value);
  const metadata = { name: `${kind.toLowerCase()}-${name}`, namespace: destinationNamespace };
  const stringData = Object.fromEntries(values);
  const secret = values.length === 0 ? undefined : { apiVersion: "v1", kind: "Secret", metadata, stringData };
  const address = { url: isUrlSecret ? undefined : url, secretName: secret?.metadata.name };
  return { object: { apiVersion: "bramble.io/v1", kind, metadata: { name }, spec: { ...spec, ...address } }, secret };
}

/** Builds the merge patch that makes the fleet delete the Secret together with its receiver or export. */
export function buildSecretOwnerPatch(owner: Pick<ApiObject, "apiVersion" | "kind" | "metadata">): object {
  const { apiVersion, kind, metadata } = owner;
  return { metadata: { ownerReferences: [{ apiVersion, kind, name: metadata.name, uid: metadata.uid }] } };
}
