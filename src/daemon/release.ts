import packageJson from "../../package.json" with { type: "json" };

/** Put in by `scripts/bundle.ts`. */
declare const bundledCommit: string | undefined;

/** What this program says it is. */
export const bramble = {
  version: packageJson.version,
  /** As a kubelet would write it, for tools that parse it. */
  kubeletVersion: `v1.34.0+bramble.${packageJson.version}`,
  /** Undefined of a program that was not bundled, or not from a checkout. */
  commit: typeof bundledCommit === "string" ? bundledCommit : undefined,
} as const;
