/** Makes pods of the documents in a manifest, as a kubelet does for its static pods. */
import { createHash } from "node:crypto";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { isPlainObject } from "#api/meta/schema.ts";
import { parseObject } from "#api/parse-object.ts";
import { referencesOf } from "#api/pod-references.ts";
import { type Cause, causesText } from "#api/validation/cause.ts";
import { canonicalJson } from "#lib/canonical-json.ts";
import type { ManifestSource } from "../ports/manifests.ts";

const configAnnotation = "kubernetes.io/config";
const nameLengthMax = 253;

/** A manifest that the board cannot run; the message has the reason. */
class ManifestError extends Error {
  override readonly name = "ManifestError";
}

export interface ManifestPlace {
  readonly node: string;
  readonly type: ManifestSource["type"];
}

/**
 * The pods of all documents, lists included. Each pod's uid follows from its document as it was typed: a change makes a
 * new pod, but a new release with other defaults does not. Throws `ManifestError`.
 */
export function parseStaticPods(documents: readonly unknown[], place: ManifestPlace): readonly Pod[] {
  return documents.flatMap((document, index) => {
    if (document === null) return [];
    const items = isPlainObject(document) && Array.isArray(document["items"]) ? document["items"] : [document];
    return items.map((item: unknown) => {
      try {
        return parseStaticPod(item, place);
      } catch (thrown) {
        if (!(thrown instanceof ManifestError) || documents.length + items.length === 2) throw thrown;
        throw new ManifestError(`document ${index + 1}: ${thrown.message}`, { cause: thrown });
      }
    });
  });
}

function parseStaticPod(document: unknown, { node, type }: ManifestPlace): Pod {
  if (!isPlainObject(document))
    throw new ManifestError("it is not an object: begin with `apiVersion: v1` and `kind: Pod`");
  const kind = document["kind"];
  if (kind !== "Pod")
    throw new ManifestError(
      typeof kind === "string"
        ? `it describes a ${kind}, but a board runs only pods from its own manifests: use \`kind: Pod\``
        : "its kind is missing: begin with `apiVersion: v1` and `kind: Pod`",
    );
  const parsed = parseObject(podResource, document);
  if (!parsed.ok) throw invalidManifestError(parsed.causes);
  const pod = bindToBoard(parsed.value, node);
  const uid = hashToUid([node, document]);
  const causes = podResource.validate(pod);
  if (causes.length > 0) throw invalidManifestError(causes);
  refuseReferences(pod);
  const annotations = {
    ...pod.metadata.annotations,
    [`${configAnnotation}.hash`]: uid,
    [`${configAnnotation}.source`]: type,
  };
  return { ...pod, metadata: { ...pod.metadata, uid, annotations } };
}

function invalidManifestError(causes: readonly Cause[]): ManifestError {
  return new ManifestError(causesText(causes));
}

/** Binds the pod to this board. Appends the board's name to the pod's, so that boards can share a manifest. */
function bindToBoard({ apiVersion, kind, metadata, spec }: Pod, node: string): Pod {
  const { name, namespace = "default", labels, annotations } = metadata;
  if (name === "") throw new ManifestError("metadata.name is missing");
  const fullName = `${name}-${node}`;
  if (fullName.length > nameLengthMax)
    throw new ManifestError(`the name ${fullName} is longer than ${nameLengthMax} characters: shorten metadata.name`);
  const { serviceAccountName, serviceAccount: _, ...rest } = spec;
  if (serviceAccountName !== undefined && serviceAccountName !== "" && serviceAccountName !== "default")
    throw new ManifestError(
      `spec.serviceAccountName is ${serviceAccountName}, but pods from a board's own manifests have no ServiceAccount: remove it`,
    );
  return {
    apiVersion,
    kind,
    metadata: { name: fullName, namespace, ...(labels && { labels }), ...(annotations && { annotations }) },
    spec: {
      ...rest,
      nodeName: node,
      tolerations: [...(spec.tolerations ?? []), { operator: "Exists", effect: "NoExecute" }],
    },
    status: {},
  };
}

/** Throws if the pod refers to API objects, because static pods must run without the API. */
function refuseReferences(pod: Pod): void {
  const [reference] = referencesOf(pod);
  if (reference === undefined) return;
  const { kind, name } = reference;
  throw new ManifestError(
    `it uses the ${kind} ${name}, but pods from a board's own manifests cannot use objects of the API: use a hostPath volume or plain values`,
  );
}

/** Hashes the content into a uid. It has the form of a UUID, because tools expect one. */
function hashToUid(content: unknown): string {
  const hex = createHash("sha256").update(canonicalJson(content)).digest("hex");
  return [hex.slice(0, 8), hex.slice(8, 12), hex.slice(12, 16), hex.slice(16, 20), hex.slice(20, 32)].join("-");
}
