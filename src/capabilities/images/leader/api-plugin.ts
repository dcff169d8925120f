/** The additions of this capability to the API server. */

import type { ApiPlugin } from "#apiserver/api-plugin.ts";
import { clusterRole, readVerbs, rule, writeVerbs } from "#apiserver/authorization/bootstrap/rules.ts";
import type { RequestAttributes, Rights } from "#apiserver/authorization/request-attributes.ts";
import type { RequestTarget } from "#apiserver/http/request-target.ts";
import { nameAfterPrefix } from "#apiserver/streams/plugin-stream.ts";
import { blobRelaysPath } from "../contract/blob-relay.ts";
import { uploadsPath } from "../contract/image-upload.ts";
import { checkImageSettings, type FindBaseName } from "./check-image-settings.ts";

export function imagesApiPlugin(findBaseName: FindBaseName): ApiPlugin {
  return {
    admission: { validate: [checkImageSettings(findBaseName)] },
    clusterRoles: [
      clusterRole("bramble:image-pin-reader", [rule(readVerbs, "bramble.io", "imagepins")], ["view"]),
      clusterRole(
        "bramble:image-pin-remover",
        [rule(["delete", "deletecollection"], "bramble.io", "imagepins")],
        ["edit"],
      ),
      // A loaded image overrides every image of the same name, in all namespaces. So loading has a role of its own.
      clusterRole("bramble:image-loader", [
        rule([...readVerbs, ...writeVerbs], "bramble.io", "loadedimages"),
        rule(["list"], "", "nodes"),
      ]),
    ],
    streams: [
      {
        prefix: uploadsPath,
        rights: uploadRights,
        open: async (sources, board, upgrade) =>
          (await import("./serve-image-upload.ts")).openImageUpload(sources, board, upgrade),
      },
      {
        prefix: blobRelaysPath,
        rights: relayRights,
        open: async (sources, holder, upgrade) =>
          (await import("./serve-blob-relay.ts")).openBlobRelay(sources, holder, upgrade),
      },
    ],
  };
}

/** A board may read its own Node. The relay then refuses all other users who may. */
function relayRights(asked: RequestAttributes, { path, query }: RequestTarget): Rights {
  if (nameAfterPrefix(blobRelaysPath, path) === undefined) return [asked];
  const place = { group: "", version: "v1", resource: "nodes", subresource: "", namespace: "" };
  return [{ type: "resource", verb: "get", ...place, name: query["from"] ?? "", fields: new Map() }];
}

/** Returns the permission that an image upload needs: to create a LoadedImage, or an Upgrade. */
function uploadRights(asked: RequestAttributes, { path, query }: RequestTarget): Rights {
  if (nameAfterPrefix(uploadsPath, path) === undefined) return [asked];
  const resource = query["for"] === "upgrade" ? "upgrades" : "loadedimages";
  const place = { group: "bramble.io", version: "v1", resource, subresource: "", namespace: "" };
  return [{ type: "resource", verb: "create", ...place, name: "", fields: new Map() }];
}
