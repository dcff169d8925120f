/** The error for a manifest whose kind the fleet lacks. For the kinds of well-known add-ons, it names what to write instead. */
import { UsageError } from "#lib/errors.ts";
import { describeRemoval } from "../../removed-versions.ts";

const source = "write a ManifestSource, which follows a git repository";

/** The first row that fits a `group/Kind` counts. */
const replacements: readonly (readonly [RegExp, string])[] = [
  [
    /^((helm|source)\.toolkit\.fluxcd\.io|helm\.fluxcd\.io|helm\.cattle\.io)\/(Helm\w+|OCIRepository)$/,
    "install the chart with `helm install`, or use the manifests that `helm template` prints",
  ],
  [/^(kustomize|source)\.toolkit\.fluxcd\.io\/(Kustomization|GitRepository)$/, source],
  [/^argoproj\.io\/(Application|ApplicationSet|AppProject)$/, source],
  [/^image\.toolkit\.fluxcd\.io\//, "give the workload the annotation bramble.io/updates"],
  [
    /^(gateway\.networking\.k8s\.io|traefik\.io|traefik\.containo\.us)\/((TCP|UDP|TLS)Route|IngressRoute(TCP|UDP))$/,
    "write a Service of the type LoadBalancer for the port",
  ],
  [
    /^(gateway\.networking\.k8s\.io|traefik\.io|traefik\.containo\.us)\/(HTTP|GRPC|Ingress)Route$/,
    "write an Ingress of networking.k8s.io/v1 with the same hosts, paths and Services",
  ],
  [
    /^gateway\.networking\.k8s\.io\/(Gateway|GatewayClass|ReferenceGrant)$/,
    "leave it out, and write an Ingress for each route: the boards have their own proxy",
  ],
  [
    /^(traefik\.io|traefik\.containo\.us)\/(Middleware|TLSOption|TLSStore|ServersTransport|TraefikService)$/,
    "write an Ingress, with annotations for passwords, allowed addresses and redirects, and `tls` for certificates",
  ],
];

/** `nearKind` is a served kind with a similar name. */
export function unservedKindError(apiVersion: string, kind: string, nearKind?: string): UsageError {
  const removal = describeRemoval(apiVersion, kind);
  if (removal !== undefined) return new UsageError(removal);
  const name = `${apiVersion.split("/")[0]}/${kind}`;
  const guess = nearKind === undefined || nearKind === kind ? "" : `did you mean ${nearKind}? `;
  const remedy = replacements.find(([pattern]) => pattern.test(name))?.[1] ?? `${guess}see \`bramble api-resources\``;
  return new UsageError(`the fleet does not serve ${kind} of ${apiVersion}: ${remedy}`);
}
