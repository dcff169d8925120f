/** Exceptions for old versions of kubectl: the version that a group prefers, and the warnings of deprecated versions. */
import type { AnyResource } from "#api/resource.ts";
import type { ServedGroup } from "./served-groups.ts";

/**
 * The preferred version of the group `batch` for kubectl up to 1.20 (Debian's). Its commands `create job --from` and
 * `set image` know CronJobs only in v1beta1, and would fail on v1. All versions stay listed, so manifests of either
 * version are accepted.
 */
const ofOldKubectl = { minorMax: 20, group: "batch", version: "v1beta1" };

/** Returns a group's preferred version: its first one, unless the client is a kubectl too old for it. */
export function preferredVersion({ name, versions }: ServedGroup, userAgent?: string): string | undefined {
  const isOld = name === ofOldKubectl.group && kubectlMinor(userAgent) <= ofOldKubectl.minorMax;
  const known = isOld ? versions.find(({ version }) => version === ofOldKubectl.version) : undefined;
  return (known ?? versions[0])?.version;
}

/** The warning about a deprecated version. A kubectl from before the deprecation gets none: it chose the version itself. */
export function deprecationFor(
  { deprecationWarning, deprecatedSinceMinor = 0 }: Pick<AnyResource, "deprecationWarning" | "deprecatedSinceMinor">,
  userAgent: string | undefined,
): string | undefined {
  return kubectlMinor(userAgent) < deprecatedSinceMinor ? undefined : deprecationWarning;
}

const kubectl = /^kubectl\/v1\.(\d+)\./u;

/** Returns the minor version from kubectl's user agent (20 for `kubectl/v1.20.2`); NaN for other programs. */
function kubectlMinor(userAgent = ""): number {
  return Number(kubectl.exec(userAgent)?.[1] ?? Number.NaN);
}
