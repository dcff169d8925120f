/** Admission checks for variants. Writing one requires rights on the ConfigMap or Secret that it overrides. */

import { ApiError } from "#api/api-error.ts";
import { isConfigMap, isSecret } from "#api/kinds/kind-guards.ts";
import { nodeResource } from "#api/kinds/node.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { variantOfLabel } from "#api/rules/variant-label.ts";
import { type Cause, forbidden, immutable, invalid } from "#api/validation/cause.ts";
import { dnsSubdomain } from "#api/validation/names.ts";
import type { AdmissionContext, MutatingStep, Submitted, ValidatingStep } from "#apiserver/admission/admission.ts";
import { hasRight } from "#apiserver/admission/has-right.ts";
import { objectKey } from "#apiserver/storage/object-key.ts";
import { readCollection } from "#apiserver/storage/object-store.ts";
import { sameJson } from "#lib/same-json.ts";
import { findFaultsOfVariant } from "../../contract/values/family.ts";
import {
  nodesAnnotation,
  parseSelection,
  restartAnnotation,
  toBoard,
  type Values,
  variantBaseName,
  variantSelectorText,
} from "../../contract/values/variant.ts";

const asValues = (object: ApiObject | undefined): Values | undefined =>
  object !== undefined && (isConfigMap(object) || isSecret(object)) ? object : undefined;

function asVariant(object: ApiObject | undefined): Values | undefined {
  const values = asValues(object);
  return values !== undefined && variantBaseName(values) !== undefined ? values : undefined;
}

/** Validates a variant's label and selector. Runs before the kind's validation, whose error for `other/name` is unclear. */
export const validateVariantMetadata: MutatingStep = (_, { resource, name, subresource, object, oldObject, warn }) => {
  const { annotations } = object.metadata;
  const template = (object as { spec?: { template?: Partial<ApiObject> } }).spec?.template;
  if (subresource === undefined && template?.metadata?.annotations?.[restartAnnotation] !== undefined)
    warn(`${restartAnnotation} has no effect in a template: move it to the workload's own metadata.annotations`);
  if (asValues(object) === undefined) return object;
  const base = variantBaseName(object);
  if (base === undefined) {
    if (annotations?.[nodesAnnotation] !== undefined || annotations?.[variantOfLabel] !== undefined)
      warn(`${name} is not a variant, because it lacks the label ${variantOfLabel}`);
    return object;
  }
  const isSame = oldObject !== undefined && sameJson(baseNameAndSelector(oldObject), baseNameAndSelector(object));
  const causes = isSame ? [] : variantMetadataErrors(name, base, variantSelectorText(object));
  if (causes.length > 0) throw ApiError.invalid(resource, name, causes);
  return object;
};

function variantMetadataErrors(name: string, base: string, selector: string): Cause[] {
  const causes: Cause[] = [];
  const label = `metadata.labels[${variantOfLabel}]`;
  if (base === name)
    causes.push(invalid(label, base, "an object cannot be its own variant: give the variant another name"));
  else if (dnsSubdomain(base) !== undefined)
    causes.push(invalid(label, base, "must be the name of an object in the variant's own namespace"));
  const selection = parseSelection(selector);
  if ("mistake" in selection)
    causes.push(invalid(`metadata.annotations[${nodesAnnotation}]`, selector, selection.mistake));
  return causes;
}

/** Authorizes each change of a variant, including its deletion and the removal of its variant label. */
export const authorizeVariantWrite: ValidatingStep = (context, request) => {
  const before = asVariant(request.oldObject);
  const after = asVariant(request.object);
  if (before === undefined && after === undefined) return undefined;
  const effectiveFields = (variant?: Values) =>
    variant && [baseNameAndSelector(variant), variant.data, variant.binaryData];
  return sameJson(effectiveFields(before), effectiveFields(after))
    ? undefined
    : authorizeVariantChange(context, request, before, after);
};

async function authorizeVariantChange(
  context: AdmissionContext,
  request: Submitted,
  before: Values | undefined,
  after: Values | undefined,
): Promise<undefined> {
  const { resource, namespace, name, operation } = request;
  for (const baseName of new Set([before, after].flatMap((variant) => (variant && variantBaseName(variant)) ?? []))) {
    const base = asValues((await context.fleet.get(objectKey(resource, { namespace, name: baseName })))?.object);
    const isImmutable = base?.immutable === true;
    // Overriding an immutable object's values requires the right to delete that object.
    if (!(await isAnyVerbAllowed(context, request, isImmutable ? ["delete"] : ["update", "patch"], baseName))) {
      const why = `a variant changes ${resource.kind} ${baseName} on some boards, so it needs the right to ${isImmutable ? "delete" : "update"} ${baseName}`;
      throw ApiError.forbidden(resource, name, why);
    }
    if (
      isImmutable &&
      after !== undefined &&
      variantBaseName(after) === baseName &&
      (operation !== "CREATE" || !after.immutable)
    ) {
      const why = `${baseName} is immutable, so its variants must be created with \`immutable: true\`, and cannot be changed`;
      throw ApiError.invalid(resource, name, [immutable(forbidden("immutable", why))]);
    }
  }
  if (after !== undefined) await warnAboutVariantFaults(context, request, after);
  return undefined;
}

async function isAnyVerbAllowed(
  context: AdmissionContext,
  request: Submitted,
  verbs: readonly string[],
  name: string,
): Promise<boolean> {
  const { resource, namespace = "" } = request;
  for (const verb of verbs)
    if (await hasRight(context, request, { verb, group: "", resource: resource.plural, namespace, name })) return true;
  return false;
}

async function warnAboutVariantFaults(
  { fleet }: AdmissionContext,
  request: Submitted,
  submitted: Values,
): Promise<void> {
  const { resource, namespace, name, warn } = request;
  const baseName = variantBaseName(submitted);
  const variant = { ...submitted, metadata: { ...submitted.metadata, resourceVersion: undefined } };
  const all = (await readCollection(fleet, resource, namespace)).flatMap(({ object }) => asValues(object) ?? []);
  const others = all.filter((other) => variantBaseName(other) === baseName && other.metadata.name !== name);
  const family = { base: all.find(({ metadata }) => metadata.name === baseName), variants: [...others, variant] };
  const boards = (await readCollection(fleet, nodeResource, undefined)).map(({ object }) => toBoard(object));
  for (const { message } of findFaultsOfVariant(variant, family, boards)) warn(message);
}

function baseNameAndSelector(object: Pick<Values, "metadata">): readonly (string | undefined)[] {
  return [variantBaseName(object), variantSelectorText(object)];
}
