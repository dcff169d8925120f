/**
 * Reads an Ingress's settings from its annotations: `ingress.bramble.io/<name>`, and `nginx.ingress.kubernetes.io/<name>`
 * where the meaning is the same.
 */

import type { ObjectMeta } from "#api/meta/object-meta.ts";
import { dnsSubdomain } from "#api/validation/names.ts";
import { ownValue } from "#lib/own-value.ts";
import {
  type AccessAnnotation,
  type AccessSettings,
  accessSettingNames,
  isAccessSetting,
  openAccess,
  readAccess,
} from "./access-settings.ts";
import {
  asksForHttpsOnly,
  isForOtherProxy,
  mayRestrictAccess,
  readPrefixes,
  serveWithoutAnnotation,
  waivedRestrictionKeys,
} from "./foreign-guards.ts";
import { pathLengthMax } from "./route-path.ts";

/** HAProxy counts milliseconds in 31 bits, and refuses a configuration with a longer timeout. */
const timeoutSecondsMax = 2_147_483;
/** Some browsers count a cookie's life in 31 bits. */
const cookieSecondsMax = 2 ** 31 - 1;
/** The limit for `headerBytesMax`. Each request in progress may fill two buffers of this size. */
const headerBytesLimit = 256 << 10;

export interface IngressSettings {
  /** Whether HTTP requests are redirected to HTTPS: for hosts with a certificate, for all, or for none. */
  readonly redirect: "certified" | "always" | "never";
  /** The size limit of a request's body, or undefined for no limit. */
  readonly bodyBytesMax: number | undefined;
  readonly connectSeconds: number | undefined;
  /** Timeout for reading from the application. */
  readonly readSeconds: number | undefined;
  /** Replaces the request's path. May contain `$1` and `$2`. */
  readonly rewriteTarget: string | undefined;
  /** Whether paths are patterns, such as `/api(/|$)(.*)`. */
  readonly usesPatterns: boolean;
  /** Whether a cookie pins each client to its pod. */
  readonly isSticky: boolean;
  readonly cookieName: string;
  readonly cookieSeconds: number | undefined;
  readonly cookiePath: string | undefined;
  readonly cookieSameSite: string | undefined;
  readonly protocol: BackendProtocol;
  readonly access: AccessSettings;
  /** Where requests for `/` are sent. */
  readonly appRoot: string | undefined;
  /** Size limit for all headers of a request or a response. */
  readonly headerBytesMax: number;
  /** The `Host` that the application sees instead of the client's. */
  readonly upstreamHost: string | undefined;
  /** The issuer from which Bramble orders the certificates; undefined if the user provides them. */
  readonly certificateIssuer: string | undefined;
}

export type BackendProtocol = "http" | "https" | "grpc" | "grpcs";

export interface ReadSettings {
  readonly settings: IngressSettings;
  /** Annotations that are fully or partly ignored: `<annotation> has no effect: <reason>`. */
  readonly ignored: readonly string[];
  /** Annotations that may restrict access but cannot be enforced. If there are any, all requests are refused. */
  readonly unprotected: readonly string[];
  /** For each `unprotected` annotation whose value is the problem: why that value cannot be enforced. */
  readonly faults: ReadonlyMap<string, string>;
}

export const defaultIngressSettings: IngressSettings = {
  redirect: "certified",
  bodyBytesMax: undefined,
  connectSeconds: undefined,
  readSeconds: undefined,
  rewriteTarget: undefined,
  usesPatterns: false,
  isSticky: false,
  cookieName: "INGRESSCOOKIE",
  cookieSeconds: undefined,
  cookiePath: undefined,
  cookieSameSite: undefined,
  protocol: "http",
  access: openAccess,
  appRoot: undefined,
  headerBytesMax: 64 << 10,
  upstreamHost: undefined,
  certificateIssuer: undefined,
};

/** The parsed settings, or a text that describes valid values. `limit` is set if a large value was capped. */
type Read = (Partial<IngressSettings> & { readonly limit?: string }) | string;
type Reader = (value: string) => Read;

const aPath = `a path that begins with /, of at most ${pathLengthMax} characters`;

const readers: Readonly<Record<string, Reader>> = {
  "ssl-redirect": (value) => parseBooleanSetting(value, (isSet) => ({ redirect: isSet ? "certified" : "never" })),
  "force-ssl-redirect": (value) => parseBooleanSetting(value, (isSet) => (isSet ? { redirect: "always" } : {})),
  "proxy-body-size": (value) => {
    const bytes = parseByteSize(value);
    return bytes === undefined
      ? "a size such as 8m, or 0 for no limit"
      : { bodyBytesMax: bytes === 0 ? undefined : bytes };
  },
  "proxy-buffer-size": (value) => {
    const bytes = parseByteSize(value);
    if (bytes === undefined) return "a size such as 128k";
    return bytes > headerBytesLimit
      ? { headerBytesMax: headerBytesLimit, limit: `the maximum of ${headerBytesLimit >> 10}k` }
      : { headerBytesMax: Math.max(bytes, defaultIngressSettings.headerBytesMax) };
  },
  "app-root": (value) => (/^\/(?!\/)[!-~]+$/.test(value) && value.length <= pathLengthMax ? { appRoot: value } : aPath),
  "proxy-connect-timeout": (value) =>
    parseSecondsSetting(value, timeoutSecondsMax, (connectSeconds) => ({ connectSeconds })),
  "proxy-read-timeout": (value) => parseSecondsSetting(value, timeoutSecondsMax, (readSeconds) => ({ readSeconds })),
  "rewrite-target": (value) =>
    value.startsWith("/") && !/[?#\s]/.test(value) && value.length <= pathLengthMax ? { rewriteTarget: value } : aPath,
  "use-regex": (value) => parseBooleanSetting(value, (usesPatterns) => ({ usesPatterns })),
  affinity: (value) => (value === "cookie" ? { isSticky: true } : "cookie"),
  "session-cookie-name": (value) =>
    /^[\w-]{1,64}$/.test(value) ? { cookieName: value } : "letters, digits, - and _, at most 64",
  "session-cookie-max-age": (value) =>
    parseSecondsSetting(value, cookieSecondsMax, (cookieSeconds) => ({ cookieSeconds })),
  "session-cookie-expires": (value) =>
    parseSecondsSetting(value, cookieSecondsMax, (cookieSeconds) => ({ cookieSeconds })),
  "session-cookie-path": (value) =>
    /^\/[\w./~-]*$/.test(value) && value.length <= pathLengthMax ? { cookiePath: value } : aPath,
  "session-cookie-samesite": (value) =>
    /^(None|Lax|Strict)$/.test(value) ? { cookieSameSite: value } : "None, Lax or Strict",
  "backend-protocol": (value) => {
    const protocol = protocols.find((each) => each === value.toLowerCase());
    return protocol === undefined ? "HTTP, HTTPS, GRPC or GRPCS" : { protocol };
  },
  "upstream-vhost": (value) =>
    dnsSubdomain(value.toLowerCase()) === undefined ? { upstreamHost: value.toLowerCase() } : "a host name",
  "certificate-issuer": (value) =>
    dnsSubdomain(value) === undefined
      ? { certificateIssuer: value }
      : "the name of a ConfigMap in the namespace kube-system",
};

/** The names of all settings, without a prefix. */
export const ingressSettingNames = [...Object.keys(readers), ...accessSettingNames];

const protocols: readonly BackendProtocol[] = ["http", "https", "grpc", "grpcs"];

/** These annotations request the default behaviour, or concern nginx internals. */
const needless =
  /^(proxy-(request-)?buffering|proxy-buffers-(size|number)|auth-(cache|keepalive).*|auth-always-set-cookie|proxy-busy-buffers-size|proxy-max-temp-file-size|proxy-http-version|proxy-send-timeout|proxy-next-upstream.*|client-body-buffer-size|websocket-services|affinity-mode|affinity-canary-behavior|session-cookie-(hash|change-on-failure|conditional-samesite-none|secure)|service-upstream|ssl-prefer-server-ciphers)$/;

export function readIngressSettings({
  annotations = {},
  namespace = "",
}: Pick<ObjectMeta, "annotations" | "namespace">): ReadSettings {
  let settings = defaultIngressSettings;
  const ignored: string[] = [];
  const unprotected: string[] = [];
  const guards: AccessAnnotation[] = [];
  // Other proxies' annotations come first and Bramble's own last, so that Bramble's take precedence.
  const entries = Object.entries(annotations)
    .sort(compareKeysDescending)
    .sort(([one], [other]) => prefixIndex(one) - prefixIndex(other));
  for (const [key, value] of entries) {
    const name = prefixIndex(key) < 0 ? "" : key.slice(key.indexOf("/") + 1);
    if (needless.test(name) || key === serveWithoutAnnotation) continue;
    const read = ownValue(readers, name)?.(value.trim());
    if (typeof read === "object") {
      const { limit, ...more } = read;
      settings = { ...settings, ...more };
      if (limit !== undefined) ignored.push(`${key} is too large: ${limit} applies`);
    } else if (isAccessSetting(name, value.trim())) guards.push({ key, name, value: value.trim() });
    else if (read !== undefined) ignored.push(`${key} has no effect: its value must be ${read}`);
    else if (asksForHttpsOnly(key, value)) settings = { ...settings, redirect: "always" };
    else if (mayRestrictAccess(key, value)) unprotected.push(key);
    else if (name !== "") ignored.push(`${key} has no effect: it is not supported`);
    else if (isForOtherProxy(key)) ignored.push(`${key} has no effect: it is for another Ingress controller`);
  }
  const { access, faults } = readAccess(guards, namespace, waivedRestrictionKeys(annotations));
  return { settings: { ...settings, access }, ignored, unprotected: [...unprotected, ...faults.keys()], faults };
}

/** Whether boards need the annotation to find an Ingress's settings. */
export function affectsSettings(key: string, value: string): boolean {
  return prefixIndex(key) >= 0 || asksForHttpsOnly(key, value) || mayRestrictAccess(key, value);
}

function prefixIndex(key: string): number {
  return readPrefixes.findIndex((prefix) => key.startsWith(prefix));
}

/** Sorts annotations by key, so that `force-ssl-redirect` and `ssl-redirect` always apply in the same order. */
function compareKeysDescending([one]: readonly [string, string], [other]: readonly [string, string]): number {
  return one < other ? 1 : -1;
}

function parseBooleanSetting(
  value: string,
  use: (isSet: boolean) => Partial<IngressSettings>,
): Partial<IngressSettings> | string {
  return value === "true" || value === "false" ? use(value === "true") : "true or false";
}

function parseSecondsSetting(value: string, max: number, use: (seconds: number) => Partial<IngressSettings>): Read {
  const count = Number(/^(\d+)s?$/.exec(value)?.[1] ?? 0);
  if (count === 0) return "a number of seconds";
  return count > max ? { ...use(max), limit: `the maximum of ${max} seconds` } : use(count);
}

function parseByteSize(value: string): number | undefined {
  const [, digits = "", unit = ""] = /^(\d{1,9})([kmg]?)$/i.exec(value) ?? [];
  const factor = { "": 1, k: 1024, m: 1024 ** 2, g: 1024 ** 3 }[unit.toLowerCase()];
  return digits === "" || factor === undefined ? undefined : Number(digits) * factor;
}
