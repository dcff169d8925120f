/** Adds Devices to each board's slice: the Devices tied to that board, and those that any board may have. */

import type { SliceExtension } from "#boards/slice-extension.ts";
import { contentVersion } from "#lib/content-version.ts";
import { memoize } from "#lib/memoize.ts";
import { sameJson } from "#lib/same-json.ts";
import type { SliceObject } from "#protocol/board-link.ts";
import { type Device, deviceResource } from "../contract/device.ts";
import { isDeviceResource } from "../contract/pod-devices.ts";

const deviceForBoards = memoize(
  ({ apiVersion, kind, metadata: { name }, spec }: Device): SliceObject => ({
    apiVersion,
    kind,
    spec,
    metadata: { name, resourceVersion: contentVersion(spec) },
  }),
);

export const deviceSlices: SliceExtension = ({ informers, touchAll }) => {
  const devices = informers.for(deviceResource);
  devices.onChange((change) => {
    if (change.type !== "updated" || !sameJson(change.old.spec, change.object.spec)) touchAll();
  });
  return {
    objectsFor: (board) =>
      Array.from(devices.cache.values())
        .filter(({ spec: { nodeName = board } }) => nodeName === board)
        .map(deviceForBoards),
    isReportedResource: isDeviceResource,
  };
};
