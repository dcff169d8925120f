/** The capabilities' additions to the slices that a voter sends to its boards. */

import type { SliceExtension } from "#boards/slice-extension.ts";
import { savedPathSlices } from "#capabilities/backups/leader/saved-path-slices.ts";
import { boardJobSlices } from "#capabilities/board-jobs/leader/board-job-slices.ts";
import { settingsSlices } from "#capabilities/board-settings/leader/settings-slices.ts";
import { bridgeSlices } from "#capabilities/bridges/leader/bridge-slices.ts";
import { composeSlices } from "#capabilities/compose/leader/compose-slices.ts";
import { deviceSlices } from "#capabilities/devices/leader/device-slices.ts";
import { imageSlices } from "#capabilities/images/leader/image-slices.ts";
import { createImageLookUp } from "#capabilities/images/linux/look-up-image.ts";
import { ingressSlices } from "#capabilities/ingress/leader/ingress-slices.ts";
import { readBoardSecret } from "#capabilities/rollouts/leader/values/read-board-secret.ts";
import { valueSlices } from "#capabilities/rollouts/leader/values/value-slices.ts";
import { observerSlices } from "#capabilities/sites/leader/away/observer-slices.ts";
import { standbySlices } from "#capabilities/sites/leader/standbys/standby-slices.ts";
import { followStolenValues } from "#capabilities/theft/leader/stolen-revisions.ts";
import { upgradeSlices } from "#capabilities/upgrades/leader/upgrade-slices.ts";
import { copySlices } from "#capabilities/volumes/leader/copies/copy-slices.ts";

/** The only extension that reaches registries. */
export const registryImageSlices: SliceExtension = (context) =>
  imageSlices(context, createImageLookUp(readBoardSecret));

/** The extensions of slices. Upgrades come after images, because they make a board keep the image of a release. */
export const sliceExtensions: readonly SliceExtension[] = [
  copySlices,
  savedPathSlices,
  ingressSlices,
  bridgeSlices,
  registryImageSlices,
  deviceSlices,
  upgradeSlices,
  observerSlices,
  (context) => valueSlices(context, followStolenValues(context)),
  composeSlices,
  standbySlices,
  boardJobSlices,
  settingsSlices,
];
