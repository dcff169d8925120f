/** The address of a webhook or an aggregated API: a Service of the fleet, or a URL. */

export type ExtensionPlace =
  | { readonly type: "service"; readonly namespace: string; readonly name: string; readonly port: number }
  /** A URL such as `https://hooks.example.com/check`. A request's path is appended to it. */
  | { readonly type: "url"; readonly url: string };

export interface Extension {
  readonly place: ExtensionPlace;
  /** PEM in Base64, as in `caBundle` of the API's objects. Without it, the system's authorities are trusted. */
  readonly caBundle?: string | undefined;
  readonly insecureSkipTLSVerify?: boolean | undefined;
  /** Allows loopback, link-local and metadata addresses. Set it only if the URL's author may impersonate any user. */
  readonly isAnywhere?: boolean | undefined;
  /** The client certificate with which the API server authenticates to the extension. */
  readonly client?: { readonly certificatePem: string; readonly keyPem: string } | undefined;
}

/** A failed call to an extension. It uses Go's message where one exists, because people search for that. */
export class ExtensionError extends Error {
  override readonly name = "ExtensionError";
  readonly reason: "busy" | "timeout" | "tooLarge" | "unavailable";
  /** The request as Kubernetes' messages show it: `Post "https://hook.default.svc:443/check?timeout=10s"`. */
  readonly request: string;

  constructor(reason: ExtensionError["reason"], request: string, message: string, options?: ErrorOptions) {
    super(message, options);
    this.reason = reason;
    this.request = request;
  }
}

/** Returns the extension's base URL, also used for the `Host` header. Throws for a URL that is not HTTPS. */
export function extensionBaseUrl(place: ExtensionPlace): URL {
  if (place.type === "service") return new URL(`https://${place.name}.${place.namespace}.svc:${place.port}`);
  const url = URL.canParse(place.url) ? new URL(place.url) : undefined;
  if (url?.protocol === "https:") return url;
  throw new Error(`the URL ${JSON.stringify(place.url)} is not allowed: use one that begins with https://`);
}
