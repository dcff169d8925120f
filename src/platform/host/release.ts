import { previousRelease } from "#previous-release/contract/runs-previous-release.ts";
import packageJson from "../../../package.json" with { type: "json" };
import { isSingleExecutable } from "./embedded-files.ts";

/** Set at build time by `scripts/bundle.ts`. */
declare const bundledCommit: string | undefined;
declare const bundledVersion: string | undefined;

/** Lab tests override the version to simulate several releases. A packaged executable always has its signed version. */
const played = isSingleExecutable ? undefined : process.env["BRAMBLE_BUILD_VERSION"];
const version = played || (typeof bundledVersion === "string" ? bundledVersion : packageJson.version);

/** Lab tests that play a later release also say which release came before it. */
const playedPrevious = played && process.env["BRAMBLE_BUILD_PREVIOUS"];

/** The version information of this program. */
export const bramble = {
  version,
  /** The oldest release that runs beside this one. */
  previousVersion: playedPrevious || previousRelease,
  /** The version in a kubelet's format, for tools that parse it. */
  kubeletVersion: `v1.34.0+bramble.${version}`,
  /** The git commit. Undefined unless the program was bundled from a checkout. */
  commit: typeof bundledCommit === "string" ? bundledCommit : undefined,
} as const;
