/** Reads the addresses of a sign-in service. They may have nginx's variables, which the proxy fills in for each request. */
import { dnsSubdomain } from "#api/validation/names.ts";

export interface AuthUrl {
  readonly isHttps: boolean;
  /** The service's host, or undefined to use the host of the visitor's request. */
  readonly host: string | undefined;
  readonly port: number | undefined;
  /** Path and query, with variables. */
  readonly target: string;
}

const urlLengthMax = 2048;
const hostVariables = ["host", "http_host", "best_http_host", "server_name"];
const variables = [
  ...hostVariables,
  ...["scheme", "pass_access_scheme", "request_uri", "escaped_request_uri", "request_method", "remote_addr"],
];

/** Parses the value of `auth-url`, or returns why it is invalid. */
export function readAuthUrl(text: string): { readonly url: AuthUrl } | string {
  const plain = withoutBraces(text);
  const [, scheme, name = "", port, target = ""] =
    /^(https?|\$scheme):\/\/([^/:?#]+)(?::([1-9]\d{0,4}))?([/?][^#]*)?$/i.exec(plain) ?? [];
  const isOwnHost = hostVariables.some((variable) => name === `$${variable}`);
  const host = isOwnHost ? undefined : name.toLowerCase().replace(/\.$/, "");
  if (scheme === undefined || Number(port) > 65_535 || (host !== undefined && dnsSubdomain(host) !== undefined))
    return "it must be an address such as http://authelia.default.svc.cluster.local/api/authz/auth-request";
  const url = {
    isHttps: scheme.toLowerCase() !== "http",
    host,
    port: port === undefined ? undefined : Number(port),
    target: target.startsWith("/") ? target : `/${target}`,
  };
  return findUrlError(plain) ?? { url };
}

/** Parses the value of `auth-signin`, or returns why it is invalid. */
export function readSignInUrl(text: string): { readonly page: string } | string {
  const page = withoutBraces(text);
  if (!/^((https?|\$scheme):\/)?\//i.test(page)) return "it must be an address such as https://auth.example.org/";
  return findUrlError(page) ?? { page };
}

function withoutBraces(text: string): string {
  return text.replace(/\$\{(\w+)\}/g, "$$$1");
}

function findUrlError(url: string): string | undefined {
  if (url.length > urlLengthMax) return `it has more than ${urlLengthMax} characters`;
  if (/[^!-~]/.test(url)) return "it has a space, or a character that must be encoded";
  const unknown = url.match(/\$\w*/g)?.find((variable) => !variables.includes(variable.slice(1)));
  return unknown && `the variable ${unknown} is not supported`;
}
