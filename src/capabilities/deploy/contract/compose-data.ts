/** A Compose file as plain data, before its variables are replaced. */
import { isAlias, isScalar, parseDocument, visit } from "yaml";
import { isPlainObject } from "#api/meta/schema.ts";

export type Keys = Readonly<Record<string, unknown>>;

/** The file beside the Compose file that has the secret variables. */
export const secretsFile = "secrets.env";

/** The texts that describe an application. */
export interface ApplicationFiles {
  readonly compose: string;
  /** The content of `secretsFile`; empty if there is no secret variable. */
  readonly secrets: string;
}

const textLengthMax = 250_000;

/** Parses a mapping. Returns a message for other YAML, and for anchors and tags, whose meaning a change could alter. */
export function parseKeys(text: string): Keys | string {
  if (text.length > textLengthMax) return "it is larger than 250 kB";
  const document = parseDocument(text, { prettyErrors: false });
  const [error] = document.errors;
  if (error !== undefined) return `line ${text.slice(0, error.pos[0]).split("\n").length} is not valid YAML`;
  let isPlain = true;
  visit(document, {
    Node(_, node) {
      isPlain &&= !isAlias(node) && node.tag === undefined && !(isScalar(node) && node.source === "<<");
    },
  });
  if (!isPlain) return "it has an alias or a tag";
  const data: unknown = document.toJS() ?? {};
  return isPlainObject(data) ? data : "each line must be like `key: value`";
}

export function asKeys(value: unknown): Keys {
  return isPlainObject(value) ? value : {};
}

export function asList(value: unknown): readonly unknown[] {
  return Array.isArray(value) ? value : value === undefined || value === null ? [] : [value];
}

/** Reads `environment` or `labels`, which may be a mapping or a list of `NAME=value`. */
export function asPairs(value: unknown): Keys {
  if (isPlainObject(value)) return value;
  return Object.fromEntries(
    asList(value).map((item) => {
      const [name = "", ...rest] = String(item).split("=");
      return [name, rest.length === 0 ? null : rest.join("=")];
    }),
  );
}

/** Escapes a text, so that Compose finds no variable in it. */
export function toLiteral(text: string): string {
  return text.replaceAll("$", () => "$$");
}

/** Returns the text that a value stands for; undefined if it has a variable, or is no text. */
export function readLiteral(value: unknown): string | undefined {
  if (typeof value === "object" || value === undefined) return undefined;
  const parts = String(value).split("$$");
  return parts.some((part) => part.includes("$")) ? undefined : parts.join("$");
}

/** Leaves out undefined values and empty collections. */
export function withoutEmpty(keys: Keys): Keys {
  const isEmpty = (value: unknown) =>
    value === undefined || (value instanceof Object && Object.keys(value).length === 0);
  return Object.fromEntries(Object.entries(keys).filter(([, value]) => !isEmpty(value)));
}

/** Returns the keys of the labels that give a service a host name. Traefik's labels say that in Compose files. */
export function nameSiteLabels(service: string): { readonly rule: string; readonly port: string } {
  return {
    rule: `traefik.http.routers.${service}.rule`,
    port: `traefik.http.services.${service}.loadbalancer.server.port`,
  };
}
