/** The dashboard, built as a release builds it, in a directory of its own. */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { DashboardAssets } from "#apiserver/dashboard/dashboard-assets.ts";
import { openDashboardAssets } from "#platform/host/dashboard-assets.ts";
import { bundleDashboard, type Compression, type DashboardSizes } from "#scripts/bundle-dashboard.ts";

export interface BuiltDashboard extends AsyncDisposable {
  readonly assets: DashboardAssets;
  readonly sizes: DashboardSizes;
}

export async function buildDashboard(compression?: Compression): Promise<BuiltDashboard> {
  const scratch = await mkdtemp(join(tmpdir(), "bramble-dashboard-"));
  const directory = join(scratch, "dashboard");
  const sizes = await bundleDashboard(directory, compression);
  const assets = await openDashboardAssets([directory]);
  if (assets === undefined) throw new Error("what was just built is not there");
  return { assets, sizes, [Symbol.asyncDispose]: () => rm(scratch, { recursive: true }) };
}
