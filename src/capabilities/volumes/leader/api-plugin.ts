/** The additions of this capability to the API server. */

import { persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { storageClassResource } from "#api/kinds/storage/storage-class.ts";
import { localClassName } from "#api/rules/volumes/storage-class-name.ts";
import { localProvisioner } from "#api/volume-names.ts";
import type { ApiPlugin, FirstObject } from "#apiserver/api-plugin.ts";
import {
  copiedClassName,
  copiesAnnotation,
  validateCopySettings,
  warnOfUnusedCopies,
} from "../contract/copy-settings.ts";
import { trashSpaceSchema } from "../contract/trash-space.ts";
import { trashTimeWarnings, validateTrashTime } from "../contract/trash-time.ts";
import { volumesPath } from "../contract/volume-copy.ts";
import { asideOfAnnotation } from "../contract/volume-names.ts";
import { openArchiveTransfer, transferRights } from "./archives/serve-volume-copy.ts";
import { filesStream } from "./files/files-stream.ts";
import { guardOperations } from "./orders/guard-operations.ts";
import { guardOrders } from "./orders/guard-orders.ts";
import { volumeShareRoutes } from "./volume-share.ts";
import { warnOfFullTrashOnDeletion } from "./warn-of-full-trash.ts";

export const volumesApiPlugin: ApiPlugin = {
  kindRules: [
    {
      resource: persistentVolumeClaimResource,
      validateSubmitted: validateCopySettings,
      warnings: (claim) => [...trashTimeWarnings(claim), ...warnOfUnusedCopies(claim)],
    },
    {
      resource: storageClassResource,
      validateSubmitted: (object) => [...validateCopySettings(object), ...validateTrashTime(object)],
    },
  ],
  admission: { beforeDefaults: [guardOrders, guardOperations], validate: [warnOfFullTrashOnDeletion] },
  fleetReports: [asideOfAnnotation],
  firstObjects: () => [
    buildLocalStorageClass(localClassName, { "storageclass.kubernetes.io/is-default-class": "true" }),
    buildLocalStorageClass(copiedClassName, { [copiesAnnotation]: "1" }),
  ],
  streams: [{ prefix: volumesPath, rights: transferRights, open: openArchiveTransfer }, filesStream],
  boardQueries: { "/trash-space": { request: { type: "trashSpace" }, answer: trashSpaceSchema, answerMsMax: 5_000 } },
  shareRoutes: volumeShareRoutes,
};

function buildLocalStorageClass(name: string, annotations: Record<string, string>): FirstObject {
  const body = {
    metadata: { name, annotations },
    provisioner: localProvisioner,
    volumeBindingMode: "WaitForFirstConsumer",
    reclaimPolicy: "Delete",
  };
  return { resource: storageClassResource, body };
}
