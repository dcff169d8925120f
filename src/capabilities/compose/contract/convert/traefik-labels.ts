/** The labels of a service that begin with `traefik.`. Reading one marks it as used, so that the rest can be reported. */
import type { Value } from "../value.ts";

export class TraefikLabels {
  /** By lower-case name, without `traefik.`. */
  readonly #all: ReadonlyMap<string, Value>;
  readonly #used = new Set(["enable", "docker.network"]);

  constructor(service: Value) {
    const all = [service.get("labels"), service.get("deploy", "labels")].flatMap((labels) => labels?.entries() ?? []);
    this.#all = new Map(
      all.flatMap(([key, value]) => (/^traefik\./i.test(key) ? [[key.slice(8).toLowerCase(), value]] : [])),
    );
  }

  get(key: string): Value | undefined {
    this.#used.add(key);
    return this.#all.get(key);
  }

  /** Like `get`, but does not mark the label as used. */
  peek(key: string): Value | undefined {
    return this.#all.get(key);
  }

  /** Lists the rest of each name that begins with `prefix`. This marks no label as used. */
  namesBelow(prefix: string): string[] {
    return [...this.#all.keys()].filter((key) => key.startsWith(prefix)).map((key) => key.slice(prefix.length));
  }

  listRouters(): string[] {
    if (this.#isDisabled()) return [];
    return this.namesBelow("http.routers.").flatMap((name) => /^([^.]+)\.rule$/.exec(name)?.[1] ?? []);
  }

  /** Empty for a service that Traefik would ignore. */
  listUnused(): [string, Value][] {
    return this.#isDisabled() ? [] : [...this.#all].filter(([key]) => !this.#used.has(key));
  }

  #isDisabled(): boolean {
    return this.#all.get("enable")?.text().toLowerCase() === "false";
  }
}

/** Splits a label's comma-separated value. */
export function splitLabel(label: Value | undefined): string[] {
  return (label?.text() ?? "").split(",").flatMap((item) => item.trim() || []);
}
