import { z } from "zod";
import { ownValue } from "#lib/own-value.ts";
import { defineResource } from "../define-resource.ts";
import { objectMetaSchema } from "../meta/object-meta.ts";
import { compareQuantities, quantityMilliValue } from "../meta/quantity.ts";
import { define, definitionPrefix, requiredText } from "../meta/schema.ts";
import { typeMeta } from "../meta/type-meta.ts";
import { createdAtColumn, nameColumn } from "../printing.ts";
import type { Resource } from "../resource.ts";
import { type Cause, duplicate, forbidden, invalid, markAsWarnings, required } from "../validation/cause.ts";
import { validateEach, validateText } from "../validation/checks.ts";
import { labelKey } from "../validation/names.ts";
import { type ResourceList, resourceList } from "./resource-requirements.ts";

const prefix = definitionPrefix.core;

interface Amounts {
  type: string;
  max?: ResourceList | undefined;
  min?: ResourceList | undefined;
  default?: ResourceList | undefined;
  defaultRequest?: ResourceList | undefined;
}

/** For containers the default limit is the maximum, and the default request the default limit or else the minimum. */
function withDefaults<I extends Amounts>(item: I): I {
  if (item.type !== "Container") return item;
  const limits = { ...item.max, ...item.default };
  const requests = { ...item.min, ...limits, ...item.defaultRequest };
  return {
    ...item,
    ...(Object.keys(limits).length === 0 ? {} : { default: limits }),
    ...(Object.keys(requests).length === 0 ? {} : { defaultRequest: requests }),
  };
}

const limitRangeItemSchema = define(
  `${prefix}.LimitRangeItem`,
  "What one container, pod or claim may ask for.",
  {
    type: requiredText,
    max: resourceList,
    min: resourceList,
    default: resourceList,
    defaultRequest: resourceList,
    maxLimitRequestRatio: resourceList,
  },
  {
    type: "Container, Pod or PersistentVolumeClaim.",
    max: "The maximum amount of each resource.",
    min: "The minimum amount of each resource.",
    default: "The limit of a container that names none.",
    defaultRequest: "The request of a container that names none.",
    maxLimitRequestRatio: "How many times its request a limit may be.",
  },
).overwrite(withDefaults);
export type LimitRangeItem = z.infer<typeof limitRangeItemSchema>;

const limitRangeSchema = define(
  `${prefix}.LimitRange`,
  "Bounds and defaults for what single pods and containers of a namespace may ask for.",
  {
    ...typeMeta("v1", "LimitRange"),
    metadata: objectMetaSchema,
    spec: define(
      `${prefix}.LimitRangeSpec`,
      "The bounds.",
      { limits: z.array(limitRangeItemSchema).default([]) },
      { limits: "The limits for each type of object." },
    ).prefault({}),
  },
  { spec: "The bounds." },
);
export type LimitRange = z.infer<typeof limitRangeSchema>;

export const limitRangeResource: Resource<LimitRange> = defineResource<LimitRange>({
  group: "",
  version: "v1",
  kind: "LimitRange",
  plural: "limitranges",
  shortNames: ["limits"],
  namespaced: true,
  schema: limitRangeSchema,
  columns: [nameColumn, createdAtColumn],
  validate: validateLimitRange,
  validateSubmitted: ({ spec }) => validateEach(spec.limits, "spec.limits", validateSubmittedItem),
});

const amounts = ["max", "min", "default", "defaultRequest", "maxLimitRequestRatio"] as const;

function validateLimitRange({ spec: { limits } }: LimitRange): Cause[] {
  const causes: Cause[] = [];
  const types = new Set<string>();
  for (const [index, item] of limits.entries()) {
    const path = `spec.limits[${index}]`;
    const wrong = labelKey(item.type);
    if (wrong !== undefined) causes.push(invalid(`${path}.type`, item.type, wrong));
    if (types.has(item.type)) causes.push(duplicate(`${path}.type`, item.type));
    types.add(item.type);
    causes.push(...validateForLimitType(item, path));
    const names = new Set(amounts.flatMap((field) => Object.keys(item[field] ?? {})));
    for (const name of names) causes.push(...validateBounds(item, name, path));
  }
  return causes;
}

/** Refuses resource names that no container can request. Warns of ratios that no container can reach. */
function validateSubmittedItem(item: LimitRangeItem, path: string): Cause[] {
  const names = amounts.flatMap((field) =>
    Object.keys(item[field] ?? {}).flatMap((name) => validateText(name, labelKey, `${path}.${field}[${name}]`)),
  );
  const ratios = Object.entries(item.maxLimitRequestRatio ?? {}).flatMap(([name, ratio]) => {
    const min = ownValue(item.min, name);
    const max = ownValue(item.max, name);
    if (min === undefined || max === undefined) return [];
    if (quantityMilliValue(ratio) * quantityMilliValue(min) <= quantityMilliValue(max) * 1000) return [];
    const detail = `ratio ${ratio} is greater than max/min = ${max}/${min}`;
    return [invalid(`${path}.maxLimitRequestRatio[${name}]`, ratio, detail)];
  });
  return [...names, ...markAsWarnings(ratios)];
}

function validateForLimitType(item: LimitRangeItem, path: string): Cause[] {
  const causes: Cause[] = [];
  if (item.type === "Pod")
    for (const field of ["default", "defaultRequest"] as const)
      if (Object.keys(item[field] ?? {}).length > 0)
        causes.push(forbidden(`${path}.${field}`, "may not be specified when `type` is 'Pod'"));
  if (item.type === "PersistentVolumeClaim") {
    const { min = {}, max = {} } = item;
    if (!Object.hasOwn(min, "storage") && !Object.hasOwn(max, "storage"))
      causes.push(
        required(`${path}.limits`, "either minimum or maximum storage value is required, but neither was provided"),
      );
  }
  return causes;
}

function validateBounds(item: LimitRangeItem, name: string, path: string): Cause[] {
  const causes: Cause[] = [];
  const ordered = (smaller: (typeof amounts)[number], larger: (typeof amounts)[number], blamed = smaller) => {
    const less = ownValue(item[smaller], name);
    const more = ownValue(item[larger], name);
    if (less === undefined || more === undefined || compareQuantities(less, more) <= 0) return;
    const text = `${words[smaller]} value ${less} is greater than ${words[larger]} value ${more}`;
    causes.push(invalid(`${path}.${blamed}[${name}]`, blamed === smaller ? less : more, text));
  };
  ordered("min", "max");
  ordered("min", "defaultRequest", "defaultRequest");
  ordered("defaultRequest", "max");
  ordered("defaultRequest", "default");
  ordered("min", "default", "default");
  ordered("default", "max");
  const ratio = ownValue(item.maxLimitRequestRatio, name);
  if (ratio !== undefined && compareQuantities(ratio, "1") < 0)
    causes.push(invalid(`${path}.maxLimitRequestRatio[${name}]`, ratio, `ratio ${ratio} is less than 1`));
  return causes;
}

const words = {
  max: "max",
  min: "min",
  default: "default limit",
  defaultRequest: "default request",
  maxLimitRequestRatio: "ratio",
};
