/** Upgrades further boards with the release that the fleet holds, by taking them into its Upgrade. */
import { z } from "zod";
import { apiPath } from "#api/api-path.ts";
import { listObjects } from "#api/requests/plain-objects.ts";
import { httpStatus, ignoreStatus } from "#api/send-request.ts";
import { releaseImageName } from "#capabilities/images/contract/release-image.ts";
import type { KubeApi } from "#dashboard/link/kube-api.ts";
import { pause } from "#dashboard/link/pause.ts";
import { boards as knownBoards } from "#dashboard/store.ts";
import { UsageError } from "#lib/errors.ts";
import { parseJsonOrUndefined } from "#lib/parse-json.ts";
import { readUpgrade, type ShownUpgrade } from "./upgrade.ts";

/** What the held release can do for some boards. */
export interface HeldRelease {
  readonly upgrade: ShownUpgrade;
  /** The boards that can get it now. */
  readonly joining: readonly string[];
  /** The boards that have it, or get it anyway. */
  readonly included: readonly string[];
}

const imageSchema = z.object({ spec: z.object({ image: z.string() }) });
const expirySchema = z.object({ expires: z.string() });
const askEveryMs = 500;
const asksMax = 20;

/** Returns null if the fleet holds no release that it may install. Throws `ApiError`. */
export async function findHeldRelease(api: KubeApi, boards: readonly string[]): Promise<HeldRelease | null> {
  const upgrade = await readUpgrade(api);
  // The file of a system depends on the board's model, which the page does not know.
  if (upgrade === null || upgrade.spec.back || upgrade.spec.target !== "program" || hasExpired(upgrade)) return null;
  const listed = await listObjects(api.send, { resource: "loadedimages" }).catch(ignoreStatus(httpStatus.forbidden));
  const images = listed?.map((each) => imageSchema.parse(each).spec.image) ?? [];
  const files = upgrade.spec.files.filter((file) => images.includes(releaseImageName(file)));
  if (files.length === 0) return null;
  const hasFile = (board: string) =>
    files.some(({ architecture }) => architecture === knownBoards.peek().get(board)?.status?.arch);
  const own = upgrade.status.boards.filter(({ name }) => boards.includes(name));
  return {
    upgrade,
    joining: own.filter(({ name, reason }) => reason === "OnRequest" && hasFile(name)).map(({ name }) => name),
    included: own.filter(({ state }) => state !== "Skipped").map(({ name }) => name),
  };
}

/** Boards do not check the expiry, so whoever starts their upgrade does. */
function hasExpired({ spec }: ShownUpgrade): boolean {
  const expires = expirySchema.safeParse(parseJsonOrUndefined(spec.list)).data?.expires;
  return expires !== undefined && !(Date.parse(expires) > Date.now());
}

/** Resolves when the leader has taken the boards in. Throws `UsageError` and `ApiError`. */
export async function joinUpgrade(api: KubeApi, { upgrade: shown, joining }: HeldRelease): Promise<void> {
  const upgrade = await readUpgrade(api);
  if (upgrade === null || upgrade.metadata.uid !== shown.metadata.uid)
    throw new UsageError("Somebody has replaced or cancelled the upgrade. Close this, and try again.");
  const { name, resourceVersion } = upgrade.metadata;
  const skip = upgrade.spec.skip?.filter((board) => !joining.includes(board));
  await api.mergePatch(apiPath({ resource: "upgrades", name }), { metadata: { resourceVersion }, spec: { skip } });
  for (let asks = 0; asks < asksMax; asks += 1) {
    const boards = (await readUpgrade(api))?.status.boards ?? [];
    if (!boards.some(({ name, reason }) => joining.includes(name) && reason === "OnRequest")) return;
    await pause(askEveryMs);
  }
  throw new UsageError("The leader has not taken them in. Use `bramble upgrade`.");
}
