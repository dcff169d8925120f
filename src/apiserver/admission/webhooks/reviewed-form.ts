/** The form in which webhooks see an object. Some subresources use another kind, such as Scale. */
import { scaleOf } from "#api/kinds/autoscaling/scale.ts";
import { isPod } from "#api/kinds/kind-guards.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { isPlainObject } from "#api/meta/schema.ts";
import { parseObject } from "#api/parse-object.ts";
import type { AnyResource } from "#api/resource.ts";
import { type Subresource, subresourceEntry } from "#api/subresources.ts";
import { causesText } from "#api/validation/cause.ts";

export interface ReviewedForm {
  readonly kind: { readonly group: string; readonly version: string; readonly kind: string };
  /** Converts `object` from the request's version to the form that the webhook sees. */
  show(object: ApiObject): object | Promise<object>;
  /** Converts the object that the webhook has changed back to the request's version. Throws if it is invalid. */
  adopt(changed: unknown, object: ApiObject): ApiObject | Promise<ApiObject>;
}

/** Converts an object between versions of its kind; this may call a conversion webhook. */
export type ConvertObject = (from: AnyResource, to: AnyResource, object: ApiObject) => Promise<ApiObject>;

/** Returns the converter between the request's API version (`from`) and the one that the webhook sees (`to`). */
export function reviewedForm(
  from: AnyResource,
  to: AnyResource,
  subresource: string | undefined,
  convert: ConvertObject,
): ReviewedForm {
  switch (subresource) {
    case "scale":
      return scaleForm(from);
    case "binding":
      return bindingForm;
    case "eviction":
      return evictionForm;
    case "attach":
    case "exec":
    case "portforward":
    case "proxy":
      return { ...optionsForm, kind: subresourceKind(subresource, from.kind) };
    default:
      return wholeForm(from, to, convert);
  }
}

function wholeForm(from: AnyResource, to: AnyResource, convert: ConvertObject): ReviewedForm {
  const { group, version, kind } = to;
  return {
    kind: { group, version, kind },
    show: (object) => convert(from, to, object),
    adopt(changed) {
      const parsed = parseObject(to, changed);
      if (!parsed.ok) throw new Error(causesText(parsed.causes));
      return convert(to, from, parsed.value);
    },
  };
}

function subresourceKind(subresource: Subresource, ownKind = "") {
  const { group = "", version = "v1", kind } = subresourceEntry(subresource, ownKind);
  return { group, version, kind };
}

function scaleForm({ scale }: AnyResource): ReviewedForm {
  if (scale === undefined) throw new Error("the kind has no scale subresource");
  return {
    kind: subresourceKind("scale"),
    show: (object) => scaleOf(scale, object),
    adopt(changed, object) {
      const spec = isPlainObject(changed) ? changed["spec"] : undefined;
      const replicas = isPlainObject(spec) ? spec["replicas"] : undefined;
      if (typeof replicas === "number" && Number.isInteger(replicas)) return scale.withDesired(object, replicas);
      throw new Error("spec.replicas: must be a whole number");
    },
  };
}

const bindingForm: ReviewedForm = {
  kind: subresourceKind("binding"),
  show(pod) {
    const { name, namespace, uid } = pod.metadata;
    const target = { kind: "Node", name: isPod(pod) ? pod.spec.nodeName : undefined };
    return { kind: "Binding", apiVersion: "v1", metadata: { name, namespace, uid }, target };
  },
  adopt() {
    throw new Error("the node of a pod cannot be changed here");
  },
};

const evictionForm: ReviewedForm = {
  kind: subresourceKind("eviction"),
  show: ({ metadata: { name, namespace } }) => ({
    kind: "Eviction",
    apiVersion: "policy/v1",
    metadata: { name, namespace },
  }),
  adopt() {
    throw new Error("an eviction cannot be changed");
  },
};

/** For exec, attach, port-forward and proxy, webhooks see the connection's options, without metadata. */
const optionsForm: Omit<ReviewedForm, "kind"> = {
  show: ({ metadata: _, ...options }) => options,
  adopt() {
    throw new Error("the options of a connection cannot be changed");
  },
};
