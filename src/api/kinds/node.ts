import { z } from "zod";
import { type Column, defineResource } from "../define-resource.ts";
import { findCondition, isConditionTrue } from "../meta/condition.ts";
import { objectMetaSchema } from "../meta/object-meta.ts";
import { define, definitionPrefix, flag, mergeSet, requiredText, text } from "../meta/schema.ts";
import { typeMeta } from "../meta/type-meta.ts";
import { ageColumn, nameColumn, orNone } from "../printing.ts";
import type { Resource } from "../resource.ts";
import { type Cause, duplicate, forbidden, immutable, invalid } from "../validation/cause.ts";
import { validateEach, validateUnique } from "../validation/checks.ts";
import { labelKey, labelValue } from "../validation/names.ts";
import { validateCidr } from "../validation/network.ts";
import { drainOrderSchema } from "./node-drain.ts";
import { nodeStatusSchema } from "./node-status.ts";
import { taintSchema } from "./taint.ts";

const prefix = definitionPrefix.core;

/** Keeps `podCIDR` and `podCIDRs` in agreement. If they differ, `podCIDR` wins: older clients change only that. */
function withSyncedPodCidrs<S extends { podCIDR?: string | undefined; podCIDRs?: string[] | undefined }>(spec: S): S {
  const { podCIDRs = [], podCIDR = podCIDRs[0] } = spec;
  return podCIDR === undefined ? spec : { ...spec, podCIDR, podCIDRs: podCIDRs[0] === podCIDR ? podCIDRs : [podCIDR] };
}

export const nodeSchema = define(
  `${prefix}.Node`,
  "A board of the fleet.",
  {
    ...typeMeta("v1", "Node"),
    metadata: objectMetaSchema,
    spec: define(
      `${prefix}.NodeSpec`,
      "How the fleet uses the board.",
      {
        podCIDR: text,
        podCIDRs: mergeSet(z.string()).optional(),
        providerID: text,
        unschedulable: flag,
        taints: z.array(taintSchema).optional(),
        configSource: define(`${prefix}.NodeConfigSource`, "No longer used.", {
          configMap: define(`${prefix}.ConfigMapNodeConfigSource`, "No longer used.", {
            namespace: requiredText,
            name: requiredText,
            uid: text,
            resourceVersion: text,
            kubeletConfigKey: requiredText,
          }).optional(),
        }).optional(),
        externalID: text,
        drain: drainOrderSchema.optional(),
      },
      {
        podCIDR: "The addresses of the board's pods.",
        unschedulable: "Keeps new pods away; set by `kubectl cordon`.",
        taints: "Taints keep away pods that do not tolerate them.",
        drain: "Asks the leader to empty the board; set by `bramble drain`.",
      },
    )
      .overwrite(withSyncedPodCidrs)
      .default({}),
    status: nodeStatusSchema.prefault({}),
  },
  { spec: "Desired state.", status: "Current state; written by the fleet." },
);
export type Node = z.infer<typeof nodeSchema>;

export function isNodeReady({ status }: Pick<Node, "status">): boolean {
  return isConditionTrue(status.conditions, "Ready");
}

const rolePrefix = "node-role.kubernetes.io/";
const roleLabel = "kubernetes.io/role";

const nodeColumns: readonly Column<Node>[] = [
  nameColumn,
  { name: "Status", description: "Whether the board is there and takes pods.", cell: nodeStatusText },
  {
    name: "Roles",
    description: "What the board does for the fleet.",
    cell: (node) => orNone(nodeRoles(node).join(",")),
  },
  ageColumn,
  { name: "Version", description: "The agent's version.", cell: ({ status }) => status.nodeInfo.kubeletVersion },
  {
    name: "Internal-IP",
    description: "The board's address.",
    wide: true,
    cell: (node) => addressText(node, "InternalIP"),
  },
  {
    name: "External-IP",
    description: "The board's public address.",
    wide: true,
    cell: (node) => addressText(node, "ExternalIP"),
  },
  {
    name: "OS-Image",
    description: "The operating system.",
    wide: true,
    cell: ({ status }) => orUnknown(status.nodeInfo.osImage),
  },
  {
    name: "Kernel-Version",
    description: "The kernel.",
    wide: true,
    cell: ({ status }) => orUnknown(status.nodeInfo.kernelVersion),
  },
  {
    name: "Container-Runtime",
    description: "The container engine.",
    wide: true,
    cell: ({ status }) => orUnknown(status.nodeInfo.containerRuntimeVersion),
  },
];

/** `Ready`, `NotReady` or `Unknown`, with `,SchedulingDisabled` for a cordoned board. */
function nodeStatusText({ spec, status }: Node): string {
  const ready = findCondition(status.conditions, "Ready")?.status;
  const text = ready === undefined ? "Unknown" : ready === "True" ? "Ready" : "NotReady";
  return spec.unschedulable === true ? `${text},SchedulingDisabled` : text;
}

/** The roles that the board's labels name, sorted. */
function nodeRoles({ metadata }: Node): string[] {
  const roles = new Set<string>();
  for (const [key, value] of Object.entries(metadata.labels ?? {})) {
    if (key.startsWith(rolePrefix) && key.length > rolePrefix.length) roles.add(key.slice(rolePrefix.length));
    else if (key === roleLabel && value !== "") roles.add(value);
  }
  // This is only Kubernetes' word for a voter, and scripts compare the column with `voter`.
  if (roles.has("voter")) roles.delete("control-plane");
  return [...roles].sort();
}

function addressText({ status }: Node, type: string): string {
  return orNone(status.addresses?.find((address) => address.type === type)?.address);
}

function orUnknown(text: string): string {
  return text === "" ? "<unknown>" : text;
}

export const nodeResource: Resource<Node> = defineResource<Node>({
  group: "",
  version: "v1",
  kind: "Node",
  plural: "nodes",
  shortNames: ["no"],
  namespaced: false,
  schema: nodeSchema,
  subresources: ["proxy"],
  columns: nodeColumns,
  fields: { "spec.unschedulable": ({ spec }) => String(spec.unschedulable ?? false) },
  // A board registers itself together with its status.
  initialStatus: ({ status }) => status,
  validate: validateNode,
  validateSubmitted: ({ spec }) => [
    ...validateEach(spec.podCIDRs, "spec.podCIDRs", validateCidr),
    ...validateUnique(spec.podCIDRs ?? [], () => "spec.podCIDRs"),
  ],
  validateUpdate: validateNodeUpdate,
});

function validateNode({ spec }: Node): Cause[] {
  const causes: Cause[] = [];
  const seen = new Set<string>();
  for (const [index, { key, value = "", effect }] of (spec.taints ?? []).entries()) {
    const path = `spec.taints[${index}]`;
    const wrongKey = labelKey(key);
    if (wrongKey !== undefined) causes.push(invalid(`${path}.key`, key, wrongKey));
    const wrongValue = labelValue(value);
    if (wrongValue !== undefined) causes.push(invalid(`${path}.value`, value, wrongValue));
    const identity = `${key}:${effect}`;
    if (seen.has(identity))
      causes.push({
        ...duplicate(path, identity),
        message: `Duplicate value: taints must be unique by key and effect pair`,
      });
    seen.add(identity);
  }
  return causes;
}

/** `podCIDR` and `providerID` cannot change once they are set. */
function validateNodeUpdate(next: Node, current: Node): Cause[] {
  const causes: Cause[] = [];
  for (const field of ["podCIDR", "providerID"] as const)
    if (current.spec[field] !== undefined && next.spec[field] !== current.spec[field])
      causes.push(
        immutable(forbidden(`spec.${field}`, `node updates may not change ${field} except from "" to valid`)),
      );
  return causes;
}
