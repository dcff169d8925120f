/** Builds the Deployments, Ingresses and bindings that kubectl builds from the same options. Throws `UsageError`. */
import { UsageError } from "#lib/errors.ts";
import type { Draft } from "./create-object.ts";

export interface DeploymentFlags {
  readonly image: readonly string[];
  readonly port?: number;
  readonly replicas: number;
}

export interface IngressFlags {
  readonly rule: readonly string[];
  readonly class?: string;
}

interface BindingFlags {
  readonly role?: string;
  readonly clusterrole?: string;
  readonly user?: readonly string[];
  readonly group?: readonly string[];
  readonly serviceaccount?: readonly string[];
}

export function buildDeployment(flags: DeploymentFlags, name: string, command: readonly string[]): Draft {
  const { image: images, port, replicas } = flags;
  if (images.length > 1 && command.length > 0) throw new UsageError("a command needs a single --image: give only one");
  const labels = { app: name };
  const containers = images.map((image, index) => ({
    name: nameContainer(image),
    image,
    ...(command.length > 0 && { command }),
    ...(index === 0 && port !== undefined && { ports: [{ containerPort: port }] }),
  }));
  const spec = {
    replicas,
    selector: { matchLabels: labels },
    template: { metadata: { labels }, spec: { containers } },
  };
  return { apiVersion: "apps/v1", kind: "Deployment", metadata: { labels }, spec };
}

/** Names a container after the last part of its image, without the tag or digest. */
function nameContainer(image: string): string {
  return image
    .replace(/^.*\//, "")
    .replace(/[:@].*/, "")
    .replaceAll(/[_.]/g, "-");
}

const rulePattern =
  /^(?<host>[\w*.-]*)(?<path>\/[^=]*)=(?<name>[\w-]+):(?<port>[\w-]+)(?<tls>,tls(?:=(?<secret>[\w.-]+))?)?$/;

export function buildIngress(flags: IngressFlags): Draft {
  const routes = flags.rule.map((text) => {
    const { host = "", path, name, port = "", tls, secret } = rulePattern.exec(text)?.groups ?? {};
    if (path === undefined)
      throw new UsageError(`--rule ${JSON.stringify(text)} cannot be read: write it like shop.example.org/*=shop:80`);
    const backend = { service: { name, port: /^\d+$/.test(port) ? { number: Number(port) } : { name: port } } };
    const entry = { path: path.replace(/\*$/, ""), pathType: path.endsWith("*") ? "Prefix" : "Exact", backend };
    return { host, entry, hasTls: tls !== undefined, secret };
  });
  const rules = Array.from(
    Map.groupBy(routes, ({ host }) => host),
    ([host, own]) => ({ ...(host && { host }), http: { paths: own.map(({ entry }) => entry) } }),
  );
  const secured = routes.filter(({ hasTls }) => hasTls);
  const tls = Array.from(
    Map.groupBy(secured, ({ secret }) => secret),
    ([secretName, own]) => ({
      hosts: Array.from(new Set(own.flatMap(({ host }) => host || []))),
      ...(secretName && { secretName }),
    }),
  );
  const spec = { ...(flags.class && { ingressClassName: flags.class }), rules, ...(tls.length > 0 && { tls }) };
  return { apiVersion: "networking.k8s.io/v1", kind: "Ingress", spec };
}

export function buildBinding(kind: "RoleBinding" | "ClusterRoleBinding", flags: BindingFlags): Draft {
  const { role, clusterrole, user = [], group = [], serviceaccount = [] } = flags;
  const name = role ?? clusterrole;
  if (name === undefined) throw new UsageError("name the role to give, as in --clusterrole=view");
  const apiGroup = "rbac.authorization.k8s.io";
  const subjects = [
    ...user.map((each) => ({ apiGroup, kind: "User", name: each })),
    ...group.map((each) => ({ apiGroup, kind: "Group", name: each })),
    ...serviceaccount.map(parseServiceAccount),
  ];
  const roleRef = { apiGroup, kind: role === undefined ? "ClusterRole" : "Role", name };
  return { apiVersion: `${apiGroup}/v1`, kind, roleRef, subjects };
}

function parseServiceAccount(text: string) {
  const [, namespace, name] = /^([^:]+):([^:]+)$/.exec(text) ?? [];
  if (name === undefined) throw new UsageError(`--serviceaccount ${text} has no namespace: write it like default:ci`);
  return { kind: "ServiceAccount", namespace, name };
}
