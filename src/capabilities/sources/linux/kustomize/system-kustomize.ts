/** Finds the leader's program `kustomize`, and installs Debian's package where there is one. */

import { installProgram } from "#platform/host/install-program.ts";
import { isInstalled } from "#platform/host/run-command.ts";
import type { SourceReaderOptions } from "../source-reader.ts";

/** Each failed try downloads the package lists, and some systems will never have the package. */
const retryMs = 6 * 3_600_000;
let lastTry: { readonly startedMs: number; readonly ended: Promise<void> } | undefined;

export const systemKustomize: SourceReaderOptions["kustomize"] = {
  find: () => (isInstalled("kustomize") ? "kustomize" : undefined),
  install() {
    const nowMs = performance.now();
    // A failure is ignored here, because the source's condition has the remedy.
    if (lastTry === undefined || nowMs - lastTry.startedMs > retryMs)
      lastTry = { startedMs: nowMs, ended: installProgram("kustomize").catch(() => {}) };
    return lastTry.ended;
  },
};
