/** Reads the access restrictions of an Ingress. If one of them cannot be enforced, all requests are refused. */

import { dnsSubdomain } from "#api/validation/names.ts";
import { ownValue } from "#lib/own-value.ts";
import { sameJson } from "#lib/same-json.ts";
import { readAddressList } from "./address-list.ts";
import { type AuthUrl, readAuthUrl, readSignInUrl } from "./sign-in-url.ts";

export interface AccessSettings {
  /** Visitors outside these networks get 403. Undefined allows all addresses. */
  readonly allowedSources: readonly string[] | undefined;
  readonly deniedSources: readonly string[];
  readonly password: PasswordSettings | undefined;
  readonly signIn: SignInSettings | undefined;
  /** Whether passing one of allowlist, password and sign-in is enough. Otherwise a visitor must pass all. */
  readonly isOneEnough: boolean;
}

export interface PasswordSettings {
  /** A Secret in the Ingress's namespace. */
  readonly secretName: string;
  /** Whether each key of the Secret is a user. Otherwise one key holds an `htpasswd` file. */
  readonly isMap: boolean;
  readonly realm: string;
}

/** Settings for forward authentication, in which another service approves each request. */
export interface SignInSettings {
  readonly url: AuthUrl;
  readonly method: string;
  /** The page to which unauthenticated visitors are redirected. May contain variables. */
  readonly page: string | undefined;
  /** Headers of the service's answer that the application gets, in lower case. */
  readonly headers: readonly string[];
}

export const openAccess: AccessSettings = {
  allowedSources: undefined,
  deniedSources: [],
  password: undefined,
  signIn: undefined,
  isOneEnough: false,
};

export interface ReadAccess {
  readonly access: AccessSettings;
  /** Why an annotation cannot be enforced, by its key. */
  readonly faults: ReadonlyMap<string, string>;
}

/** An annotation that restricts access. `name` is its key without the prefix. */
export interface AccessAnnotation {
  readonly key: string;
  readonly name: string;
  readonly value: string;
}

interface Values {
  readonly allowed: readonly string[];
  readonly denied: readonly string[];
  readonly isOneEnough: boolean;
  readonly isBasic: true;
  readonly secretName: string;
  readonly isMap: boolean;
  readonly realm: string;
  readonly url: AuthUrl;
  readonly method: string;
  readonly page: string;
  readonly parameter: string;
  readonly headers: readonly string[];
}

/** Returns the parsed settings, or why the value cannot be enforced. */
type Reader = (value: string, namespace: string) => Partial<Values> | string;

const readAllowlist: Reader = (value) => {
  const allowed = readAddressList(value);
  if (typeof allowed === "string") return allowed;
  return allowed.length === 0 ? "it is empty" : { allowed };
};

/** Matches nginx snippets that only set headers which the proxy sends anyway. */
const usualSnippet =
  /^(\s*proxy_set_header\s+X-(Forwarded-(Host|Method|Proto|Uri|For)|Original-\w+)\s+[$\w:/]+\s*;)*$/i;

const readers: Readonly<Record<string, Reader>> = {
  "whitelist-source-range": readAllowlist,
  "allowlist-source-range": readAllowlist,
  "denylist-source-range": (value) => {
    const denied = readAddressList(value);
    return typeof denied === "string" ? denied : { denied };
  },
  satisfy: (value) => (/^(any|all)$/i.test(value) ? { isOneEnough: /any/i.test(value) } : "it must be any or all"),
  "auth-type": (value) => (value.toLowerCase() === "basic" ? { isBasic: true } : "only basic is supported"),
  "auth-secret": (value, namespace) => {
    const secretName = value.startsWith(`${namespace}/`) ? value.slice(namespace.length + 1) : value;
    return dnsSubdomain(secretName) === undefined ? { secretName } : "it must name a Secret of the Ingress's namespace";
  },
  "auth-secret-type": (value) =>
    /^auth-(file|map)$/i.test(value) ? { isMap: /map/i.test(value) } : "it must be auth-file or auth-map",
  "auth-realm": (value) => ({ realm: value.replace(/[^ -~]|["\\]/g, " ").slice(0, 200) }),
  "auth-url": readAuthUrl,
  "auth-method": (value) =>
    /^(GET|HEAD|POST|PUT|OPTIONS)$/i.test(value) ? { method: value.toUpperCase() } : "it must be a method such as GET",
  "auth-signin": readSignInUrl,
  "auth-signin-redirect-param": (parameter) =>
    /^[\w-]{1,64}$/.test(parameter) ? { parameter } : "it must be a name such as rd",
  "auth-response-headers": (value) => {
    const headers = value.toLowerCase().match(/[^\s,]+/g) ?? [];
    const wrong = headers.find((header) => !/^[\w-]{1,100}$/.test(header));
    return wrong === undefined ? { headers } : `${JSON.stringify(wrong.slice(0, 64))} is not the name of a header`;
  },
  "auth-snippet": (value) =>
    usualSnippet.test(value) ? {} : "of snippets, only those that set X-Forwarded headers are understood",
};

export const accessSettingNames = Object.keys(readers);

/** Whether the annotation is a supported access restriction that is switched on. */
export function isAccessSetting(name: string, value: string): boolean {
  return Object.hasOwn(readers, name) && (name.endsWith("source-range") || !/^(false|off|none|)$/i.test(value));
}

/** Parses the access annotations. `waived` lists the keys that the user allows Bramble to ignore. */
export function readAccess(
  annotations: readonly AccessAnnotation[],
  namespace: string,
  waived: readonly string[],
): ReadAccess {
  const faults = new Map<string, string>();
  const keys = new Map<string, string>();
  let values: Partial<Values> = {};
  for (const { key, name, value } of annotations) {
    if (name.startsWith("auth-") && waived.includes(key)) continue;
    const read = ownValue(readers, name)?.(value, namespace) ?? {};
    if (typeof read === "string") {
      faults.set(key, read);
      continue;
    }
    for (const [field, said] of Object.entries(read)) {
      const other = keys.get(field);
      if (other !== undefined && !areEquivalent(said, ownValue<unknown>(values, field)))
        faults.set(key, `it contradicts ${other}`);
      keys.set(field, key);
    }
    values = { ...values, ...read };
  }
  if (faults.size === 0)
    for (const [field, needed, name] of dependencies) {
      const key = keys.get(field);
      if (key !== undefined && !keys.has(needed)) faults.set(key, `${name} is missing`);
    }
  return { access: toAccessSettings(values), faults };
}

/** Settings that require another setting. An incomplete restriction must not leave a site open. */
const dependencies: readonly (readonly [field: keyof Values, needed: keyof Values, name: string])[] = [
  ["isBasic", "secretName", "auth-secret"],
  ["secretName", "isBasic", "auth-type"],
  ["page", "url", "auth-url"],
  ["headers", "url", "auth-url"],
];

function areEquivalent(one: unknown, other: unknown): boolean {
  const ordered = (value: unknown) => (Array.isArray(value) ? Array.from(new Set(value)).sort() : value);
  return sameJson(ordered(one), ordered(other));
}

function toAccessSettings(values: Partial<Values>): AccessSettings {
  const { allowed, denied = [], isOneEnough = false, isBasic, secretName, isMap = false } = values;
  const { realm = "Authentication required", url, method = "GET", page, parameter = "rd", headers = [] } = values;
  return {
    allowedSources: allowed,
    deniedSources: denied,
    password: isBasic && secretName !== undefined ? { secretName, isMap, realm } : undefined,
    signIn: url && { url, method, page: page && withReturnUrl(page, parameter), headers },
    isOneEnough,
  };
}

function withReturnUrl(page: string, parameter: string): string {
  if (new RegExp(`[?&]${parameter}=`).test(page)) return page;
  return `${page}${page.includes("?") ? "&" : "?"}${parameter}=$scheme://$http_host$escaped_request_uri`;
}
