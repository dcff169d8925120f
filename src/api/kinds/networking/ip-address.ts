import type { z } from "zod";
import { defineResource } from "../../define-resource.ts";
import { objectMetaSchema } from "../../meta/object-meta.ts";
import { define, definitionPrefix, requiredText, text } from "../../meta/schema.ts";
import { typeMeta } from "../../meta/type-meta.ts";
import { nameColumn } from "../../printing.ts";
import type { Resource } from "../../resource.ts";
import { isIpAddress } from "../../validation/network.ts";
import { validateUnchanged } from "../../validation/object-meta.ts";

const prefix = definitionPrefix.networking;

const ipAddressSchema = define(
  `${prefix}.IPAddress`,
  "Records which object has an IP address. Its name is that address.",
  {
    ...typeMeta("networking.k8s.io/v1", "IPAddress"),
    metadata: objectMetaSchema,
    spec: define(`${prefix}.IPAddressSpec`, "Who has the address.", {
      parentRef: define(`${prefix}.ParentReference`, "Points at the object.", {
        group: text,
        resource: requiredText,
        namespace: text,
        name: requiredText,
      }),
    }),
  },
);
type IpAddress = z.infer<typeof ipAddressSchema>;

export const ipAddressResource: Resource<IpAddress> = defineResource<IpAddress>({
  group: "networking.k8s.io",
  version: "v1",
  kind: "IPAddress",
  plural: "ipaddresses",
  namespaced: false,
  shortNames: ["ip"],
  schema: ipAddressSchema,
  nameRule: (name) => (isIpAddress(name) ? undefined : "must be a valid IP address"),
  columns: [nameColumn, { name: "ParentRef", description: "Who has the address.", cell: parentText }],
  validateUpdate: (next, current) => validateUnchanged("spec.parentRef", next.spec.parentRef, current.spec.parentRef),
});

/** Formats the parent reference, such as `services/default/web`. */
function parentText({ spec }: IpAddress): string {
  const { group, resource, namespace, name } = spec.parentRef;
  return [
    group === undefined ? resource : `${resource}.${group}`,
    ...(namespace === undefined ? [] : [namespace]),
    name,
  ].join("/");
}
