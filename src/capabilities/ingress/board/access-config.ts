/** Renders the HAProxy rules that identify a visitor and decide on access. */
import type { AccessSettings, SignInSettings } from "../contract/access-settings.ts";
import { isIpv6Network } from "../contract/address-list.ts";
import { isSystemHash, type Passwords } from "../contract/password-file.ts";
import { escapeAsHex } from "../contract/path-pattern.ts";
import type { ProxyPool } from "./proxy-plan.ts";

/** Maximum length of a chain of trusted proxies. */
const hopsMax = 4;

/** Sets `txn.visitor` and `txn.scheme`, and the headers that pass them to the application. */
export function renderVisitorRules(trustedProxies: readonly string[]): readonly string[] {
  const isTrusting = trustedProxies.length > 0;
  const unlessSent = (header: string) => (isTrusting ? ` unless trusted { req.hdr(${header}) -m found }` : "");
  return [
    "http-request set-var(txn.visitor) src",
    "http-request set-var(txn.scheme) ssl_fc,iif(https,http)",
    ...(isTrusting ? renderTrustedProxyRules(trustedProxies) : []),
    "http-request set-header X-Forwarded-For %[var(txn.visitor)]",
    "http-request set-header X-Real-IP %[var(txn.visitor)]",
    `http-request set-header X-Forwarded-Host %[req.hdr(host)]${unlessSent("x-forwarded-host")}`,
    `http-request set-header X-Forwarded-Port %[dst_port]${unlessSent("x-forwarded-port")}`,
    "http-request set-header X-Forwarded-Proto %[var(txn.scheme)]",
  ];
}

/** Renders rules that take the client's address from X-Forwarded-For: the last one that is no trusted proxy. */
function renderTrustedProxyRules(networks: readonly string[]): readonly string[] {
  const proto = "req.hdr(x-forwarded-proto,1)";
  return [
    ...networks.flatMap((network) => [`acl trusted src ${network}`, `acl relayed var(txn.visitor) -m ip ${network}`]),
    ...Array.from(
      { length: hopsMax },
      (_, hop) => `http-request set-var(txn.visitor) req.hdr_ip(x-forwarded-for,-${hop + 1}) if trusted relayed`,
    ),
    `http-request set-var(txn.scheme) ${proto},lower if trusted { ${proto} -i http https }`,
    `http-request set-header X-Forwarded-Port 443 if trusted { ${proto} -i https } !{ req.hdr(x-forwarded-port) -m found }`,
  ];
}

const isAdmitted = "{ var(txn.admitted) -m found }";

export function renderAddressRules({
  allowedSources,
  deniedSources,
  isOneEnough,
  password,
  signIn,
}: AccessSettings): readonly string[] {
  const denied = buildAddressAcls("denied", deniedSources);
  const allowed = buildAddressAcls("allowed", allowedSources ?? []);
  const hasOtherWay = isOneEnough && (password ?? signIn) !== undefined;
  return [
    ...denied.acls,
    ...(deniedSources.length === 0 ? [] : [`http-request deny deny_status 403 if ${denied.condition}`]),
    ...allowed.acls,
    ...(allowedSources === undefined
      ? []
      : hasOtherWay
        ? [`http-request set-var(txn.admitted) bool(true) if ${allowed.condition}`]
        : [`http-request deny deny_status 403 unless ${allowed.condition}`]),
  ];
}

/** Builds ACLs for the networks. IPv6 gets its own ACL, or HAProxy would match every IPv4 address with `::/0`. */
function buildAddressAcls(
  name: string,
  networks: readonly string[],
): { readonly acls: readonly string[]; readonly condition: string } {
  const aclName = (network: string) => (isIpv6Network(network) ? `${name}6` : name);
  const terms = networks.map((network) => (isIpv6Network(network) ? `${name}6 { var(txn.visitor) -m sub : }` : name));
  return {
    acls: networks.map((network) => `acl ${aclName(network)} var(txn.visitor) -m ip ${network}`),
    condition: Array.from(new Set(terms)).join(" || "),
  };
}

/** Renders the password and sign-in checks. Scripts can only grant access, so a failed script denies it. */
export function renderIdentityRules({ settings: { access }, passwordList, signInPool }: ProxyPool): readonly string[] {
  const { password, signIn, isOneEnough } = access;
  const lines = (signIn?.headers ?? [])
    .flatMap((header) => new Set([header, header.replaceAll("-", "_")]).values().toArray())
    .map((header) => `http-request del-header ${header}`);
  if (password !== undefined) {
    const challenge = `hdr WWW-Authenticate ${escapeAsHex(`Basic realm="${password.realm.replaceAll("%", "%%")}"`)}`;
    const demand = `http-request return status 401 content-type text/plain string "This site needs a password.\\n" ${challenge} unless ${isAdmitted}`;
    lines.push(`http-request lua.password ${passwordList} unless ${isAdmitted}`);
    if (signIn === undefined || !isOneEnough) lines.push(demand);
    if (signIn !== undefined && !isOneEnough) lines.push("http-request unset-var(txn.admitted)");
  }
  if (signIn !== undefined) lines.push(...renderSignInRules(signIn, signInPool ?? ""));
  return password === undefined ? lines : [...lines, "http-request del-header Authorization"];
}

function renderSignInRules(
  { url: { host = "$http_host", port, target }, method, page = "-", headers }: SignInSettings,
  pool: string,
): readonly string[] {
  const texts = [port === undefined ? host : `${host}:${port}`, target, page, headers.join(",") || "-"];
  return [
    `http-request lua.sign_in ${pool} ${method} ${texts.map(escapeAsHex).join(" ")} unless ${isAdmitted}`,
    `http-request return status 503 content-type text/plain string "This site is closed, because its sign-in service does not answer.\\n" unless ${isAdmitted}`,
    "http-response lua.sign_in_cookies",
  ];
}

/** Renders the `userlist` sections, with the users whose hashes HAProxy can check without a script. */
export function renderUserLists(lists: ReadonlyMap<string, Passwords>): string {
  return Array.from(lists, ([name, passwords]) => {
    const users = Array.from(passwords).filter(([, hash]) => isSystemHash(hash));
    return `\nuserlist ${name}\n${users.map(([user, hash]) => `  user ${escapeAsHex(user)} password '${hash}'\n`).join("")}`;
  }).join("");
}
