/** The addresses at which Services and Ingresses are reached from outside the fleet, as URLs. */

interface BalancerEntry {
  readonly ip?: string | undefined;
  readonly hostname?: string | undefined;
  readonly ports?: readonly (NamedPort & { readonly error?: string | undefined })[] | undefined;
}

interface BalancerStatus {
  readonly loadBalancer: {
    readonly ingress?: readonly BalancerEntry[] | undefined;
  };
}

/** The fields of a Service that its URLs depend on. Declared here because the dashboard loads no schemas of kinds. */
interface ReachedService {
  readonly spec: {
    readonly externalIPs?: readonly string[] | undefined;
    readonly ports?: readonly (NamedPort & { readonly nodePort?: number | undefined })[] | undefined;
  };
  readonly status: BalancerStatus;
}

interface Backend {
  readonly service?: { readonly name: string; readonly port?: BackendPort | undefined } | undefined;
}

interface BackendPort {
  readonly name?: string | undefined;
  readonly number?: number | undefined;
}

interface ReachedIngress {
  readonly spec: {
    readonly defaultBackend?: Backend | undefined;
    readonly tls?: readonly { readonly hosts?: readonly string[] | undefined }[] | undefined;
    readonly rules?: readonly IngressRule[] | undefined;
  };
  readonly status: BalancerStatus;
}

interface IngressRule {
  readonly host?: string | undefined;
  readonly http?:
    | { readonly paths: readonly { readonly path?: string | undefined; readonly backend: Backend }[] }
    | undefined;
}

interface NamedPort {
  readonly port: number;
  readonly name?: string | undefined;
  readonly protocol?: string | undefined;
  readonly appProtocol?: string | undefined;
}

/** Usual ports of SSH, mail, DNS, file servers, MQTT and databases, which no browser opens. */
const otherPorts: ReadonlySet<number> = new Set([
  21, 22, 25, 53, 139, 143, 445, 465, 554, 587, 853, 993, 1883, 2049, 3306, 5432, 5672, 6379, 8883, 11211, 27017,
]);

/** Lists the external URLs of a Service. `board` is the board address to use for node ports. */
export function serviceUrls({ spec, status }: ReachedService, board: string | undefined): string[] {
  return (spec.ports ?? []).flatMap((port) => {
    const { ip, hostname } = status.loadBalancer.ingress?.find((entry) => servesPort(entry, port)) ?? {};
    const own = ip ?? hostname ?? spec.externalIPs?.[0];
    if (own !== undefined) return [portUrl(own, port.port, port)];
    return board !== undefined && port.nodePort ? [portUrl(board, port.nodePort, port)] : [];
  });
}

/** Lists the ports of a LoadBalancer that other programs have on all its boards. */
export function listUnservedPorts({ spec, status }: ReachedService): { port: number; protocol: string }[] {
  const { ingress = [] } = status.loadBalancer;
  return (spec.ports ?? [])
    .filter((port) => ingress.length > 0 && !ingress.some((entry) => servesPort(entry, port)))
    .map(({ port, protocol = "TCP" }) => ({ port, protocol }));
}

/** False where another program has the port. */
function servesPort({ ports = [] }: BalancerEntry, { port, protocol = "TCP" }: NamedPort): boolean {
  return !ports.some((each) => each.port === port && each.protocol === protocol && each.error !== undefined);
}

/** The URLs of the routes to Services that match `isWanted`. Empty while no board serves the Ingress. */
export function ingressUrls(
  { spec, status }: ReachedIngress,
  isWanted: (service: string, port: BackendPort) => boolean,
  ports: { readonly http: number; readonly https: number } = { http: 80, https: 443 },
): string[] {
  const { ip, hostname } = status.loadBalancer.ingress?.[0] ?? {};
  const address = ip ?? hostname;
  if (address === undefined) return [];
  const routes = [
    ...(spec.rules ?? []).flatMap(({ host, http }) => (http?.paths ?? []).map((route) => ({ host, ...route }))),
    ...(spec.defaultBackend === undefined ? [] : [{ host: undefined, path: "/", backend: spec.defaultBackend }]),
  ];
  return routes
    .filter(
      ({ host, backend }) =>
        isWanted(backend.service?.name ?? "", backend.service?.port ?? {}) && host?.startsWith("*") !== true,
    )
    .map(({ host, path = "" }) => {
      const isSecure = spec.tls?.some(({ hosts = [] }) => hosts.some((name) => matchesTlsHost(name, host))) === true;
      const scheme = isSecure ? "https" : "http";
      // If the path is a pattern, use its literal prefix.
      const [literal = ""] = /^\/[\w\-./~%]*?(?=$|\.?[^\w\-./~%])/.exec(path) ?? [];
      return formatUrl(scheme, host ?? address, ports[scheme]) + (literal === "/" ? "" : literal);
    });
}

/** Builds the URL for `host` and `port`. The scheme is guessed from `named`, the port's definition. */
export function portUrl(host: string, port: number, named: NamedPort): string {
  return formatUrl(guessScheme(named), host, port);
}

function matchesTlsHost(name: string, host: string | undefined): boolean {
  return name === host || name === host?.replace(/^[^.]+/, "*");
}

/** Guesses the scheme of a port's URL from its definition, such as `https` or `tcp`. */
export function guessScheme({ port, name = "", protocol = "TCP", appProtocol = "" }: NamedPort): string {
  if (protocol !== "TCP") return protocol.toLowerCase();
  const words = `${appProtocol} ${name}`.toLowerCase();
  if (/https|websecure/.test(words)) return "https";
  if (/http|web|\bui\b/.test(words)) return "http";
  if (port === 443 || port === 8443) return "https";
  return appProtocol !== "" || otherPorts.has(port) ? "tcp" : "http";
}

function formatUrl(scheme: string, host: string, port: number): string {
  const isUsual = (scheme === "http" && port === 80) || (scheme === "https" && port === 443);
  return `${scheme}://${host.includes(":") ? `[${host}]` : host}${isUsual ? "" : `:${port}`}`;
}
