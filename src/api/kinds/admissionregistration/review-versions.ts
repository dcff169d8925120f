/** The versions of review objects sent to webhooks, and their validation with Kubernetes' messages. */
import { type Cause, invalid, required } from "../../validation/cause.ts";
import { dns1035Label } from "../../validation/names.ts";

/** The review versions that the server can send, in order of preference. */
const knownVersions = ["v1", "v1beta1"] as const;
export type ReviewVersion = (typeof knownVersions)[number];

/** Returns the first of the webhook's accepted versions that the server supports. */
export function chooseReviewVersion(accepted: readonly string[]): ReviewVersion | undefined {
  return accepted.flatMap((version) => knownVersions.filter((known) => known === version))[0];
}

export function validateReviewVersions(versions: readonly string[], path: string): Cause[] {
  if (versions.length === 0) return [required(path, `must specify one of ${knownVersions.join(", ")}`)];
  return versions.flatMap((version, index) => {
    const at = `${path}[${index}]`;
    if (versions.indexOf(version) !== index) return [invalid(at, version, "duplicate version")];
    const wrong = dns1035Label(version);
    return wrong === undefined ? [] : [invalid(at, version, wrong)];
  });
}

/** Requires at least one supported version. An empty list is left to `validateReviewVersions`. */
export function validateKnownVersions(versions: readonly string[], path: string): Cause[] {
  const isKnown = versions.length === 0 || knownVersions.some((known) => versions.includes(known));
  return isKnown ? [] : [unknownVersionsError(path, versions)];
}

export function unknownVersionsError(path: string, versions: readonly string[]): Cause {
  return invalid(path, versions, `must include at least one of ${knownVersions.join(", ")}`);
}
