/** The server's version: the Kubernetes release whose API it serves, then its own release after the plus. */

/** The Kubernetes minor version that the server reports. Clients warn if theirs differs by more than one. */
const kubernetesMinor = 34;

export interface BuildInfo {
  /** The Bramble release, such as `1.2.0`. */
  readonly version: string;
  readonly gitCommit?: string | undefined;
  /** The build time, in RFC 3339 format. */
  readonly buildDate?: string;
}

/** The body of `/version`. */
export function versionDocument({ version, gitCommit = "", buildDate = "1970-01-01T00:00:00Z" }: BuildInfo) {
  return {
    major: "1",
    minor: String(kubernetesMinor),
    gitVersion: `v1.${kubernetesMinor}.0+bramble.${version}`,
    gitCommit,
    gitTreeState: "clean",
    buildDate,
    goVersion: "none",
    compiler: "none",
    platform: "linux/any",
  };
}
