import type { z } from "zod";
import { defineResource } from "../../define-resource.ts";
import { conditionSchema } from "../../meta/condition.ts";
import { objectMetaSchema } from "../../meta/object-meta.ts";
import { define, definitionPrefix, mergeList, textList } from "../../meta/schema.ts";
import { typeMeta } from "../../meta/type-meta.ts";
import { ageColumn, nameColumn } from "../../printing.ts";
import type { Resource } from "../../resource.ts";
import { invalid, required } from "../../validation/cause.ts";
import { validateEach } from "../../validation/checks.ts";
import { validateCidr } from "../../validation/network.ts";
import { validateUnchanged } from "../../validation/object-meta.ts";

const prefix = definitionPrefix.networking;

const serviceCidrSchema = define(`${prefix}.ServiceCIDR`, "A range of addresses for Services.", {
  ...typeMeta("networking.k8s.io/v1", "ServiceCIDR"),
  metadata: objectMetaSchema,
  spec: define(`${prefix}.ServiceCIDRSpec`, "The range, one for each IP family.", { cidrs: textList }).default({}),
  status: define(`${prefix}.ServiceCIDRStatus`, "Whether the range is in use.", {
    conditions: mergeList(conditionSchema, "type").optional(),
  }).default({}),
});
type ServiceCidr = z.infer<typeof serviceCidrSchema>;

export const serviceCidrResource: Resource<ServiceCidr> = defineResource<ServiceCidr>({
  group: "networking.k8s.io",
  version: "v1",
  kind: "ServiceCIDR",
  plural: "servicecidrs",
  namespaced: false,
  schema: serviceCidrSchema,
  columns: [
    nameColumn,
    { name: "CIDRs", description: "The ranges.", cell: ({ spec }) => (spec.cidrs ?? []).join(",") },
    ageColumn,
  ],
  initialStatus: () => ({}),
  validate: ({ spec: { cidrs = [] } }) => {
    if (cidrs.length === 0) return [required("spec.cidrs", "at least one CIDR required")];
    return cidrs.length > 2
      ? [invalid("spec.cidrs", cidrs, "may only hold up to 2 values")]
      : validateEach(cidrs, "spec.cidrs", validateCidr);
  },
  validateUpdate: (next, current) => validateUnchanged("spec.cidrs[0]", next.spec.cidrs?.[0], current.spec.cidrs?.[0]),
});
