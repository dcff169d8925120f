/** Gives all boards the Ingresses and their classes, and each board the Secrets of those that it serves. */
import { type Ingress, ingressResource } from "#api/kinds/networking/ingress.ts";
import { type IngressClass, ingressClassResource } from "#api/kinds/networking/ingress-class.ts";
import { nodeResource } from "#api/kinds/node.ts";
import { secretResource } from "#api/kinds/secret.ts";
import type { ObjectMeta } from "#api/meta/object-meta.ts";
import { ingressPortsAnnotation } from "#api/services/ingress-ports.ts";
import { annotationsOf, buildReducedObject, type IsKept } from "#boards/fleet-part/reductions.ts";
import { fullObjectForBoard } from "#boards/slice/reductions.ts";
import type { SliceContext } from "#boards/slice-extension.ts";
import type { SliceHooks } from "#boards/slice-hooks.ts";
import { oldAndNewObjects } from "#client/define-controller.ts";
import type { SliceObject } from "#protocol/board-link.ts";
import { yieldsAnnotation } from "../contract/board-hosts.ts";
import { serviceRestrictionKeys } from "../contract/foreign-guards.ts";
import { olderClassAnnotation, servedIngresses } from "../contract/ingress-class.ts";
import { secretsOfIngress } from "../contract/ingress-routes.ts";
import { affectsSettings } from "../contract/ingress-settings.ts";
import { takenNamesAnnotation } from "../contract/local-names.ts";

export function ingressSlices({ informers, touchAll }: Pick<SliceContext, "informers" | "touchAll">): SliceHooks {
  const ingresses = informers.for(ingressResource);
  const classes = informers.for(ingressClassResource);
  const secrets = informers.for(secretResource);
  const nodes = informers.for(nodeResource);
  const ingressesBySecret = ingresses.cache.indexBy(secretsOfIngress);
  const ingressesByBackend = ingresses.cache.indexBy(listBackendServices);
  secrets.onChange(({ key }) => {
    if (ingressesBySecret.get(key).length > 0) touchAll();
  });
  ingresses.onChange((change) => {
    if (oldAndNewObjects(change).some((ingress) => secretsOfIngress(ingress).length > 0)) touchAll();
  });
  classes.onChange(touchAll);
  return {
    objectsFor(board) {
      const labels = nodes.cache.get(board)?.metadata.labels;
      const served = servedIngresses(labels, ingresses.cache.values(), Array.from(classes.cache.values()));
      const keys = Array.from(new Set(served.flatMap(secretsOfIngress)));
      return keys.flatMap((key) => secrets.cache.get(key) ?? []).map(fullObjectForBoard);
    },
    shareKinds(share) {
      share(ingressResource, toSliceIngress);
      share(ingressClassResource, toSliceIngressClass);
    },
    serviceAnnotations: ({ metadata }) => serviceRestrictionKeys(metadata.annotations),
    usesEndpointsOf: ({ metadata }) => ingressesByBackend.get(`${metadata.namespace}/${metadata.name}`).length > 0,
    reportedAnnotations: [takenNamesAnnotation],
    hasProxy: ({ metadata }) => Boolean(metadata.annotations?.[ingressPortsAnnotation]),
  };
}

/** `<namespace>/<name>` of the Services to which the Ingress leads. */
function listBackendServices({ metadata, spec }: Ingress): readonly string[] {
  const paths = (spec.rules ?? []).flatMap(({ http }) => http?.paths ?? []);
  const names = [spec.defaultBackend, ...paths.map(({ backend }) => backend)].flatMap(
    (each) => each?.service?.name ?? [],
  );
  return Array.from(new Set(names), (name) => `${metadata.namespace}/${name}`);
}

/** The annotations that set an Ingress's class and its request handling. */
const isIngressAnnotation: IsKept = (key, value) =>
  key === olderClassAnnotation || key === yieldsAnnotation || affectsSettings(key, value);
/** The IngressClass annotations that boards need: whether it is the default, which boards serve it, and how. */
const classAnnotations =
  /^(ingressclass\.kubernetes\.io\/is-default-class|bramble\.io\/(boards|acme-thumbprint|also-serves|ipv6|trusted-proxies))$/;

function toSliceIngress({ metadata, spec }: Ingress): SliceObject {
  return buildReducedObject(
    "networking.k8s.io/v1",
    "Ingress",
    metadata,
    metadataWithAge(metadata, isIngressAnnotation),
    { spec },
  );
}

function toSliceIngressClass({ metadata, spec }: IngressClass): SliceObject {
  const { controller } = spec;
  const kept = metadataWithAge(metadata, (key) => classAnnotations.test(key));
  return buildReducedObject("networking.k8s.io/v1", "IngressClass", metadata, kept, { spec: { controller } });
}

/** Keeps the creation time, which decides conflicts between two objects. */
function metadataWithAge(metadata: ObjectMeta, isKept: IsKept) {
  const { uid, creationTimestamp } = metadata;
  return { uid, creationTimestamp, annotations: annotationsOf(metadata, isKept) };
}
