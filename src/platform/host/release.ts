import packageJson from "../../../package.json" with { type: "json" };
import { isSingleExecutable } from "./embedded-files.ts";

/** Put in by `scripts/bundle.ts`. */
declare const bundledCommit: string | undefined;
declare const bundledVersion: string | undefined;

/** Lab tests override the version to simulate several releases. A packaged executable always has its signed version. */
const played = isSingleExecutable ? undefined : process.env["BRAMBLE_BUILD_VERSION"];
const version = played || (typeof bundledVersion === "string" ? bundledVersion : packageJson.version);

/** What this program says it is. */
export const bramble = {
  version,
  /** As a kubelet would write it, for tools that parse it. */
  kubeletVersion: `v1.34.0+bramble.${version}`,
  /** Undefined of a program that was not bundled, or not from a checkout. */
  commit: typeof bundledCommit === "string" ? bundledCommit : undefined,
} as const;
