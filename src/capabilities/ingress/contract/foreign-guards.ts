/**
 * Tells whether an annotation that Bramble does not obey may restrict access. No list of other proxies' annotations is ever
 * complete, so this reads the words of the key, in any case and spelling:
 *
 * | the annotation is for | it may restrict access |
 * |---|---|
 * | a tool that handles no requests | never |
 * | another proxy | unless its words are known to be about something else |
 * | ingress-nginx or Bramble, or a proxy on a Service | if it has a word about access, also an ambiguous one |
 * | anything else | if it has an unambiguous word about access |
 */
import { ownValue } from "#lib/own-value.ts";

type Annotations = Readonly<Record<string, string>>;

/** The prefixes whose settings Bramble reads. Bramble's own comes last, so that it takes precedence. */
export const readPrefixes = ["nginx.ingress.kubernetes.io/", "ingress.bramble.io/"] as const;
/** On an Ingress: comma-separated annotation keys. The site is served although these are not enforced. */
export const serveWithoutAnnotation = "ingress.bramble.io/serve-without";

/** Matches whole words of a text such as `auth-tls-secret`. */
const anyWordPattern = (...patterns: readonly string[]) => new RegExp(`(^|-)(${patterns.join("|")})(-|$)`);

const tools = anyWordPattern(
  "cert-manager|certmanager|external-dns|helm|argoproj|fluxcd|kubectl|kapp|kyverno|cattle|checksum|prometheus",
  "gethomepage|hajimari|forecastle|homer|flame|glance|gatus|kuma|stakater|emberstack|backstage",
);
const proxies = anyWordPattern(
  "ingress|nginx|traefik|haproxy|konghq|kong|(project)?contour|apisix|istio|pomerium|caddy|envoy|skipper|zalando",
  "(get)?ambassador|higress|ngrok|citrix|f5|bunkerweb|voyager|gloo|tyk|route-openshift|router-openshift",
);
const access = anyWordPattern(
  "[a-z]*auth[nz0-9]?|authenticat[a-z]+|authori[sz][a-z]+|authelia|authentik|oidc|openid|jwt|saml|sso|ldap|htpasswd|password",
  "(white|black|allow|deny|block)-?list(ed|ing)?|source-ranges?|(allowed|denied|blocked)-[a-z]+|acls?|waf[a-z0-9]*",
  "mtls|client-(ca|certs?|certificates?)|verify-client|middlewares?|snippets?|modsecurity|owasp",
);
/** These words restrict access in proxy annotations, but are ambiguous elsewhere. */
const proxyAccess = anyWordPattern(
  "allow|deny|block|access|restrict[a-z]*|satisfy|polic(y|ies)|plugins?|filters?|predicates?|cidrs?|security-groups?",
  "internal|private|tls-options?|entry-?points?|(permanent|temporal|request)-redirect|lua|config",
);
/** Matches annotation names that look like access restrictions, but restrict nothing. */
const exceptions = anyWordPattern(
  "cors|limit-(white|allow)list|access-log|retry-policy|(tls|ssl)-(negotiation-)?policy|allow-http",
  "allow-(public-unauthenticated-access|websockets|spdy)",
);
/** Proxy settings unrelated to access: how to reach the application, and how to encrypt. */
const harmless = anyWordPattern(
  "class|timeouts?|buffer(s|ing)?|size|retry|retries|keepalive|websockets?|grpc|http2|h2|protocols?|serversscheme",
  "serverstransport|ssl|tls|https|hsts|acme|cert|certificate|ciphers?|redirect|rewrites?|strip|app-root|regex|path-type",
  "pathmatcher|rule-type|priority|affinity|sticky|cookie|session|balance|lb|loadbalancer|load-balancer|weight|check",
  "healthcheck|health|log|logs|observability|tracing|compress[a-z]*|gzip|limit|maxconn|preserve|pass|forwarded|tags",
  "target-type|listen-ports|group|backends?|upstream|secure|(set|response|hide)-[a-z-]*headers?|static-ip|url-map|status",
  "forwarding-rule|target-proxy",
);
/** Traefik's usual names for the ports 80 and 443. Another entry point may be a private address. */
const publicEntryPoints = /^((web|websecure|https?)\s*(,\s*|$))+$/i;

/** Whether the annotation is a setting of a proxy whose settings Bramble does not read. */
export function isForOtherProxy(key: string): boolean {
  const { owner, name } = splitAnnotationKey(key);
  if (tools.test(owner) || readPrefixes.some((prefix) => key.startsWith(prefix))) return false;
  // Exclude `kubernetes.io/ingress.class`, which only selects the proxy.
  return proxies.test(owner) && name !== "ingress-class";
}

/** Whether an Ingress annotation that Bramble ignores may be an access restriction. */
export function mayRestrictAccess(key: string, value: string): boolean {
  const { owner, name } = splitAnnotationKey(key);
  if (tools.test(owner) || restrictsNothing(name, value)) return false;
  if (access.test(`${owner}-${name}`)) return true;
  return (proxies.test(owner) && proxyAccess.test(name)) || (isForOtherProxy(key) && !harmless.test(name));
}

/** Keys of a Service's annotations by which a proxy may restrict access to it. Bramble obeys none of them. */
export function serviceRestrictionKeys(annotations: Annotations = {}): readonly string[] {
  return Object.entries(annotations)
    .filter(([key, value]) => {
      const { owner, name } = splitAnnotationKey(key);
      if (!proxies.test(owner) || tools.test(owner) || restrictsNothing(name, value)) return false;
      return access.test(name) || proxyAccess.test(name);
    })
    .map(([key]) => key)
    .sort();
}

/** Whether the annotation tells another proxy to serve the site by HTTPS only. */
export function asksForHttpsOnly(key: string, value: string): boolean {
  const { owner, name } = splitAnnotationKey(key);
  if (key === "kubernetes.io/ingress.allow-http") return value.trim() === "false";
  return proxies.test(owner) && /entry-?points$/.test(name) && /^(websecure|https)$/i.test(value.trim());
}

/** The keys in an Ingress's `serveWithoutAnnotation`. */
export function waivedRestrictionKeys(annotations: Annotations | undefined): readonly string[] {
  return (ownValue(annotations, serveWithoutAnnotation) ?? "").split(/[\s,]+/).filter((key) => key !== "");
}

function restrictsNothing(name: string, value: string): boolean {
  const text = value.trim().toLowerCase();
  if (exceptions.test(name)) return true;
  if (/entry-?points$/.test(name) && publicEntryPoints.test(text)) return true;
  if (name === "scheme" && text === "internet-facing") return true;
  // An empty or false value restricts nothing, except in an allowlist, where it blocks everybody.
  return /^(false|off|none|)$/.test(text) && !/allow|white|public/.test(name);
}

/** Splits a key: `Traefik.io/ipAllowList` gives `traefik-io` and `ip-allow-list`. Without a prefix, both are the key. */
function splitAnnotationKey(key: string): { readonly owner: string; readonly name: string } {
  const [prefix = "", name = prefix] = key.split("/");
  const toKebabCase = (text: string) => text.toLowerCase().replace(/[^a-z0-9]+/g, "-");
  const parted = name.replace(/([a-z]{2})([A-Z][a-z])/g, "$1-$2");
  // Split at capital letters only if the unsplit name has no word about access: capitals may be arbitrary.
  return { owner: toKebabCase(prefix), name: access.test(toKebabCase(name)) ? toKebabCase(name) : toKebabCase(parted) };
}
