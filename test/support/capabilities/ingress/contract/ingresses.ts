/** Ingresses and their classes, for tests. */
import { type Ingress, ingressResource } from "#api/kinds/networking/ingress.ts";
import { type IngressClass, ingressClassResource } from "#api/kinds/networking/ingress-class.ts";
import { parseOrRefuse } from "#api/parse-object.ts";

export function anIngress(name: string, spec: object, metadata: object = {}): Ingress {
  return parseOrRefuse(ingressResource, { metadata: { name, namespace: "default", ...metadata }, spec });
}

export function aClass(name: string, controller: string, annotations: object = {}, createdAt = ""): IngressClass {
  const metadata = { name, annotations, ...(createdAt !== "" && { creationTimestamp: createdAt }) };
  return parseOrRefuse(ingressClassResource, { metadata, spec: { controller } });
}

/** A rule that routes one path of a host to a Service. */
export function aRule(host: string, service: string, path = "/", pathType = "Prefix"): object {
  const backend = { service: { name: service, port: { number: 80 } } };
  return { host, http: { paths: [{ path, pathType, backend }] } };
}
