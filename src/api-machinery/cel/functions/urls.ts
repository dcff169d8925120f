/** URLs in expressions: `url("https://example.com/a").getHost()`. */
import type { Environment } from "@marcbachmann/cel-js";

const sync = { async: false } as const;
const name = "kubernetes.URL";

class CelUrl {
  readonly url: URL;
  /** True for a URL without scheme and host, such as `/path?query`. */
  readonly isPath: boolean;

  constructor(text: string) {
    this.isPath = text.startsWith("/");
    this.url = new URL(text, this.isPath ? "http://path" : undefined);
  }

  toString(): string {
    return this.isPath ? this.url.href.slice("http://path".length) : this.url.href;
  }
}

export function addUrlFunctions(environment: Environment): void {
  const add = (signature: string, read: (url: URL) => unknown) =>
    environment.registerFunction(
      `${name}.${signature}`,
      ({ url, isPath }: CelUrl) => (isPath && !/Path|Query/u.test(signature) ? "" : read(url)),
      sync,
    );
  environment
    .registerType(name, CelUrl)
    .registerFunction(
      `url(string): ${name}`,
      (text: string) => {
        if (isUrl(text)) return new CelUrl(text);
        throw new Error(
          `URL parse error during conversion from string: parse ${JSON.stringify(text)}: invalid URI for request`,
        );
      },
      sync,
    )
    .registerFunction("isURL(string): bool", isUrl, sync)
    .registerOperator(`${name} == ${name}`, (one: CelUrl, other: CelUrl) => one.url.href === other.url.href);
  add("getScheme(): string", ({ protocol }) => protocol.slice(0, -1));
  add("getHost(): string", ({ host }) => host);
  add("getHostname(): string", ({ hostname }) => hostname.replace(/^\[|\]$/gu, ""));
  add("getPort(): string", ({ port }) => port);
  add("getEscapedPath(): string", ({ pathname }) => pathname);
  add("getQuery(): map<string, list<string>>", ({ searchParams }) =>
    Object.fromEntries([...new Set(searchParams.keys())].map((key) => [key, searchParams.getAll(key)])),
  );
}

function isUrl(text: string): boolean {
  return text.startsWith("/") || (/^[a-z][-+.a-z0-9]*:\/\//iu.test(text) && URL.canParse(text));
}
